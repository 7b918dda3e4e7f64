# `make help` lists the targets. CONTRIBUTING.md says which of them tests the folder that you
# changed.

# Each command gets this environment, whatever the user's is. Scripts read the output of tools,
# Kafka does not start in Turkish, and Java needs UTF-8 to open a folder such as Büro.
export LC_ALL := C.UTF-8
unexport LANGUAGE
# The manual and the scripts name paths in target/. With CDPATH, a script's `cd` prints a line.
unexport CARGO_TARGET_DIR CARGO_BUILD_TARGET_DIR CARGO_BUILD_TARGET CDPATH
# _JAVA_OPTIONS would override the heap that a test gives its broker. JAVA_TOOL_OPTIONS does not.
ifdef _JAVA_OPTIONS
export JAVA_TOOL_OPTIONS := $(value JAVA_TOOL_OPTIONS) $(value _JAVA_OPTIONS)
unexport _JAVA_OPTIONS
endif

# WERROR=1 turns the warnings of javac, C and C++ into errors. That is the default, except for the
# targets that users run: a newer compiler may have new warnings. WERROR=0 turns it off.
FOR_USERS := demo build test examples install install-cli image release java cli lib bench
WERROR ?= $(if $(filter $(FOR_USERS),$(MAKECMDGOALS)),0,1)
# Commands see 1 or nothing.
override WERROR := $(filter 1,$(WERROR))
export WERROR

CARGO ?= cargo
CLI := target/release/tollgate
C_LIBRARY := target/c/release/libtollgate.so
PORTABLE_JAR := dist/tollgate-kafka-agent.jar
comma := ,
JAVA := $(if $(JAVA_HOME),$(JAVA_HOME)/bin/)java
ANY_TESTS := -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false
# These fail if a name, a tag or a pattern selects no test.
CARGO_TEST := scripts/must-select $(CARGO) test --locked --workspace
MAVEN_TEST := scripts/must-select scripts/maven
# Runs classes of java/it or java/measure, with the modules that they need.
IT := $(MAVEN_TEST) verify -am -pl kafka,measure -Dtest=none $(ANY_TESTS)

# The parts of `make test`, `make test-ci`, `make test-ci-long` and `make test-all`. Each is a target
# below. COMPUTES are parts that keep the processors busy. WAITS mostly wait for brokers, so they run
# at the same time. ALONE are measurements and long tests, which run one by one at the end.
TEST_COMPUTES := test-rust
TEST_WAITS := test-java
CI_COMPUTES := lint docs lint-scripts lint-benches lint-clients lint-compilers test-rust-long test-loom test-search
CI_WAITS := lib cli test-promise test-compat test-c test-schedules
LONG_WAITS := test-library test-pods test-cluster-ci test-java-rest test-demo
ALL_COMPUTES := lint lint-benches lint-scripts lint-compilers docs test-rust test-rust-long test-c-all test-valgrind loom loom-weakened tsan slow fuzz
ALL_WAITS := test-java-all test-schedules test-planted-faults test-demo test-deploy test-kafka-suite
ALL_ALONE := test-compat test-library test-cost test-start-cost test-heap-cost test-heap-walks test-heap-day test-heap-ids test-lives test-policy test-weeks test-fleets test-cluster test-clients test-frameworks test-platforms test-flood test-release
# Parts that no level names, for help-all.
SINGLE_PARTS := test-generations soak rates

# The parts that `make check AREA=NAME` runs, in the same three lanes.
AREAS := engine library agent heap clients release bench
AREA_engine = $(call parts,lint test-rust test-loom test-search,test-compat)
AREA_library = $(call parts,lint test-rust test-c-all,test-java test-library test-compat)
AREA_agent = $(call parts,lint test-rust,test-java test-promise test-java-rest test-generations test-compat test-demo)
AREA_heap = $(call parts,lint,test-java test-promise test-java-rest test-cluster-ci test-schedules test-compat,test-policy test-weeks test-lives)
AREA_clients = $(call parts,lint,,test-clients test-frameworks)
AREA_release = $(call parts,lint lint-scripts,test-compat,test-deploy test-release test-platforms)
AREA_bench = QUICK=1 $(call parts,lint lint-benches,test-demo,bench)

# All targets are commands, except the files that are built. Before make 4.4, $(shell) runs in the
# user's locale.
.PHONY: $(shell LC_ALL=C sed -n 's/^\([a-z][a-z-]*\):.*/\1/p' Makefile)

# No built-in rules: with RESUME, make would compile NAME.c over a script called NAME.
.SUFFIXES:

DESCRIBE := awk -F ':.*\#\# ' '/^\#\# / {print "\n" substr($$0, 4)} /^[a-z-]+:.*\#\# / {printf "  make %-17s %s\n", $$1, $$2}'

help:
	@sed '/^## Update/,$$d' Makefile | $(DESCRIBE)
	@printf '\nmake help-all also lists the measurements, and the parts of the tests.\n'

help-all:
	@$(DESCRIBE) Makefile
	@printf '\nParts of the tests, each a target of its own\n'
	@printf '%s\n' $(sort $(SINGLE_PARTS) $(TEST_COMPUTES) $(TEST_WAITS) $(CI_COMPUTES) $(CI_WAITS) $(LONG_WAITS) $(ALL_COMPUTES) $(ALL_WAITS) $(ALL_ALONE)) | fmt -w 90 | sed "s/^/  /"

## Every day

test-engine: ## The engine's rules after an edit in src, in under three minutes
	$(CARGO) test --locked --profile edit -p tollgate --lib --test engine

check: ## Format, lints and cargo test, in about ten minutes; AREA=heap checks an area of CONTRIBUTING.md
	@$(if $(AREA),$(or $(AREA_$(AREA)),$(error AREA must be one of: $(AREAS))),$(call parts,,lint test-rust))

test: ## The library, the tool, and the agent on real brokers, in 10 to 20 minutes
	@scripts/check-tools
	@$(call parts,$(TEST_COMPUTES),$(TEST_WAITS))

test-ci: ## What CI runs after that: the linters, packing, compatibility, the searches for races, and C
	@scripts/check-tools ci
	@$(call parts,$(CI_COMPUTES),$(CI_WAITS))

test-ci-long: ## CI's second job: the longer tests on real brokers and clusters
	@scripts/check-tools ci
	@$(call parts,,$(LONG_WAITS))

# The Rust tests run at a low priority while brokers keep the processors busy for hours. So each test
# program gets four hours, instead of the usual limit of scripts/time-limit.
test-all: ## All tests, for a release: takes hours, and resumes
	@scripts/check-tools all
	@TEST_LIMIT_S=$(or $(TEST_LIMIT_S),14400) $(call parts,$(ALL_COMPUTES),$(ALL_WAITS),$(ALL_ALONE)) RESUME=1

# With fewer test programs, Cargo would compile the engine again. With `test` in place of `package`,
# Maven would compile the agent again, here and in its next run.
test-compat: build lib broker-jars ## The released manual's programs and commands work, and stored files open
	$(CARGO_TEST) --exclude tollgate-loom-tests --features jni --tests -- \
		a_stored_file stored_engine:: stored_filter:: stored_limiter::
	$(MAVEN_TEST) package -am -pl kafka $(ANY_TESTS) -Dtest=StoredFilesTest
	tests/compat/run

coverage: engine-jni broker-jars ## The lines that no test reaches: target/coverage
	@scripts/coverage-rust; rust=$$?; scripts/coverage-java && exit $$rust

demo: tools java ## A flood on a stock and a guarded broker; QUICK=1 is short
	scripts/demo

## Build

build: engine-jni cli java ## The agent, the jar for Java programs, and the tool

cli: ## The operator's tool: target/release/tollgate
	scripts/build-cli

lib: $(C_LIBRARY) ## The library for C and C++: target/c/release

examples: lib ## The C and C++ examples: target/examples-c
	@$(MAKE) --no-print-directory -C examples

image: $(PORTABLE_JAR) ## The agent's jar for other machines with this processor, and its image: dist/
	@packaging/image

install: $(C_LIBRARY) ## The C library under PREFIX; see make uninstall
	@scripts/install

install-cli: $(CLI) ## The tool under PREFIX; see make uninstall-cli
	@scripts/install-cli

release: tools ## All files of a release, in dist/; GPG_KEY=ID signs them
	@packaging/release

clean:
	$(CARGO) clean
	rm -rf dist java/*/target java/*/*/target java/target

uninstall:
	@scripts/install --uninstall

uninstall-cli:
	@scripts/install-cli --uninstall

# These targets are files, so that `sudo make install` after `make lib` does not run cargo.
$(C_LIBRARY): $(shell find src -name '*.rs') Cargo.toml Cargo.lock include/tollgate.h scripts/build-c
	scripts/build-c
	@touch $@

$(CLI): $(shell find src cli/src -type f) Cargo.toml cli/Cargo.toml Cargo.lock scripts/build-cli
	scripts/build-cli
	@touch $@

# This target is a file, so that `make image` after `make release` keeps the jar for both processors.
$(PORTABLE_JAR): $(shell find src java -name target -prune -o -type f -print) Cargo.toml Cargo.lock packaging/build-native
	@scripts/check-tools image
	packaging/build-native --own-jar
	scripts/maven clean package -Prelease -Dmaven.test.skip -am -pl kafka
	cp java/kafka/target/$(@F) target/native
	packaging/sbom target/native/$(@F) > /dev/null
	install -D -m 644 target/native/$(@F) $@

engine-jni:
	$(CARGO) rustc --locked --release -p tollgate --lib --crate-type cdylib --features jni --target-dir target/jni

# Leaves out the benchmarks, which no other target needs.
java: engine-jni
	@echo "Maven builds the jars and fetches Kafka. The first time, that takes a few minutes."
	scripts/maven package -DskipTests -pl '!bench'

# The program that writes measured results into docs/.
reports:
	$(CARGO) build --locked --release -p tollgate-reports --target-dir target

tools:
	@scripts/check-tools

# The three lanes of the parts. The parts of a lane run one by one, also after a failure. Those that
# compute give way to the brokers, which must not run into their timeouts.
parts = $(MAKE) --no-print-directory -k -j2 lane-alone COMPUTES='$1' WAITS='$2' ALONE='$3'
lane = $(if $1,MAKEFLAGS= $2 make --no-print-directory -k RESUME=$(RESUME) $(1:%=target/test/%.passed),:)
lane-computes:
	@$(call lane,$(COMPUTES),nice)
lane-waits:
	@$(call lane,$(WAITS))
lane-alone: lane-computes lane-waits
	@$(call lane,$(ALONE))

# With RESUME, a part runs again only if a source has changed. The two pages are written by parts.
target/test/%.passed: $(if $(RESUME),$(filter-out docs/measurements.md docs/clients.md,$(shell scripts/sources)),always)
	@rm -f $@
	@scripts/part $*
	@touch $@
always:

# The parts of the tests. Cargo always gets --workspace: for a single package it would build the
# dependencies again, with fewer features.

lint:
	$(CARGO) fmt --all --check
	$(CARGO) clippy --locked --workspace --lib --bins --tests --examples --features jni -- -D warnings
	$(CARGO) clippy --locked -p tollgate --lib --tests -- -D warnings
	$(CARGO) metadata --locked --format-version 1 --manifest-path fuzz/Cargo.toml > /dev/null
	scripts/format-java --check
	scripts/check-links
	scripts/generate --check
	python3 loom-tests/weaken.py --check
	tests/schedules/plant-faults --check

# These need libraries or tools that `make test` does not.
lint-benches:
	$(CARGO) clippy --locked --workspace --benches --features jni -- -D warnings
	$(CXX) -std=c++23 -Wall -Wextra -Wpedantic -Wconversion -Werror -fsyntax-only -I include benches/limiter.cpp

lint-scripts:
	scripts/lint-scripts

lint-clients:
	tests/clients/lint

lint-compilers:
	scripts/check-compilers

# With --examples, the dependencies have the same features as in `lint`, which has checked them.
docs:
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc --locked --workspace --no-deps --features jni \
		--lib --examples --bin tollgate-reports

test-rust:
	$(CARGO) test --locked --workspace --exclude tollgate-loom-tests --features jni

# The tests with #[ignore] whose names begin with long_. The other ignored tests take longer still.
test-rust-long:
	$(CARGO_TEST) --exclude tollgate-loom-tests --features jni --tests -- --ignored long_

test-loom:
	loom-tests/run 1

# Compares drawn races with a sequential model. See loom-tests/README.md.
test-search:
	loom-tests/run search

# Runs all models and scenarios.
loom:
	loom-tests/run

# Weakens each memory ordering in turn, and expects its models to fail.
loom-weakened:
	python3 loom-tests/weaken.py

test-c: lib
	tests/c/run

# The programs of docs/library.md and docs/engine.md, from an installed copy outside the checkout,
# and the lines for CMake.
test-library: java lib broker-jars
	tests/install/library-page
	tests/install/fetch
	tests/install/targets windows
	tests/install/targets wrapper

test-c-all: lib
	tests/c/run all
	$(CARGO_TEST) --features jni --test external -- --ignored

test-valgrind: lib
	tests/c/run valgrind

tsan:
	tests/tsan/run

broker-jars:
	scripts/broker-jars

# Kafka 3.9 is the last version that has ZooKeeper and that runs on Java 11. These classes always
# start it, also if KAFKA names another version.
NEED_OLD_KAFKA := MigrationIT UnguardedIT
OLD_BROKER_JARS := scripts/broker-jars 3.9.2

# The files of examples/deploy, and the agent's image.
test-deploy:
	@scripts/check-tools deploy
	$(MAKE) test-pods engine-jni broker-jars
	scripts/maven package -DskipTests -am -pl kafka
	scripts/maven -f ../tests/deploy dependency:copy-dependencies
	$$(scripts/venv deploy tests/deploy/requirements.txt) tests/deploy/test_deploy.py

# A real API server must admit the pods of examples/deploy.
test-pods:
	@scripts/check-tools pods
	home=$$(scripts/conda kubernetes etcd=3.4.16 kubernetes-server=1.34.3 kubernetes-client=1.34.3) && \
		PATH="$$home/bin:$$PATH" tests/deploy/test_pods.py

# The unit tests, and those with real brokers that are neither @Ci nor @Release. TEST=NAME runs a
# single class. Those with real brokers end in IT, and some need the tools of CI.
test-java: engine-jni broker-jars $(if $(filter %IT,$(TEST)),cli)
ifdef TEST
	@scripts/sources '$(TEST).java' | grep -q . || { echo 'There is no class $(TEST).' >&2; exit 1; }
	$(if $(filter $(NEED_OLD_KAFKA),$(TEST)),$(OLD_BROKER_JARS))
	$(MAVEN_TEST) verify $(ANY_TESTS) $(if $(filter %IT,$(TEST)),-Dtest=none -Dit.long=true -Dit.tools=true -Dit.test=$(TEST),-Dtest=$(TEST) -Dit.test=none)
else
	$(MAVEN_TEST) verify
endif

# The tests with @MainPromise, on the oldest and the newest Kafka. Then packing on Scala 2.12.
test-promise: engine-jni cli broker-jars
	scripts/broker-jars 3.9.2-scala212
	$(IT) -Dit.tools=true '-Dit.tags=promise & !release'
	$(IT) -Dkafka.versions=ci-long -Dit.test=HeapVersionsIT,PackedIdsIT

# The tests with @Ci, on the oldest and the newest Kafka.
test-java-rest: engine-jni cli broker-jars
	$(IT) -Dit.tools=true '-Dit.tags=ci & !promise & !release'

# All levels, at full size and on all Kafka versions, which it names in docs/measurements.md.
# KAFKA=generations leaves out some of them, and KAFKA=3.9.2 all others.
test-java-all: engine-jni cli reports broker-jars
	$(OLD_BROKER_JARS)
	scripts/broker-jars $(or $(KAFKA),all)
	$(MAVEN_TEST) verify -Dkafka.versions=$(or $(KAFKA),all) -Dit.tools=true -Dit.long=true -Dit.timeout.s=14400 \
		'-Dit.tags=any() | none()'
	$(if $(KAFKA),,target/release/tollgate-reports part docs/measurements.md 'make test-java-all' < java/it/target/versions.md)

# These classes make the calls that differ between Kafka's versions. The other targets run them on
# the two ends, and this one on the generations between them. kafka-versions.txt says which of those
# also gets the longer tests.
EACH_GENERATION := EachVersionIT,FitIT,TelemetryIT
LONG_GENERATION := TransactionalIdsIT
test-generations: engine-jni
	scripts/broker-jars ci
	$(IT) -Dkafka.versions=ci -Dit.test=$(EACH_GENERATION)
	$(IT) -Dkafka.versions=ci-long -Dit.test=$(LONG_GENERATION)

# Lives of a broker's logs from fresh seeds, on the oldest and the newest Kafka, for five minutes each.
# SECONDS=n sets another time, SEEDS=n ends after so many, SEED=n names the first, and KAFKA=3.9.2
# tests another version.
test-lives: engine-jni
	scripts/broker-jars $(KAFKA)
	$(IT) -Dit.test=LivesIT -Dlives.seed=$(or $(SEED),$$(date +%s)00000) -Dlives.seeds=$(or $(SEEDS),1000000000) \
		-Dlives.seconds=$(or $(SECONDS),$(if $(SEEDS),86400,300)) -Dit.timeout.s=0 -Dit.test.timeout.s=100000 \
		$(if $(KAFKA),-Dkafka.versions=$(KAFKA))
	@grep -h ' passed, ' java/it/target/failsafe-reports/*.LivesIT-output.txt

# Simulated floods from 300 fresh seeds, in about two minutes. SEEDS=n sets another number, and
# SEED=n names the first.
test-policy: engine-jni
	$(MAVEN_TEST) test -am -pl kafka $(ANY_TESTS) -Dtest=RandomFloodsTest -Dunit.jvm=-XX:+UseSerialGC \
		-Dunit.timeout.s=0 -Dfloods.seed=$(or $(SEED),$$(date +%s)00000) -Dfloods.seeds=$(or $(SEEDS),300)
	@grep -h ' excuses ' java/kafka/target/surefire-reports/*.RandomFloodsTest-output.txt

# The advice on leaks, in 10,000 fresh fleets. SEEDS and SEED as above.
test-fleets: engine-jni
	$(MAVEN_TEST) test -am -pl kafka $(ANY_TESTS) -Dtest=FleetsTest -Dunit.jvm=-XX:+UseSerialGC \
		-Dunit.timeout.s=0 -Dfleets.seed=$(or $(SEED),$$(date +%s)00000) -Dfleets.seeds=$(or $(SEEDS),10000)
	@grep -h ' fleets ' java/kafka/target/surefire-reports/*.FleetsTest-output.txt

# The agent's races, under a scheduler that draws the order of their threads.
test-schedules: engine-jni
	tests/schedules/run

# Plants faults in the agent, and expects those races to fail.
test-planted-faults: engine-jni
	tests/schedules/plant-faults

# The alerts in simulated weeks from 1,000 fresh seeds, in about a minute. SEEDS and SEED as above.
test-weeks: engine-jni
	$(MAVEN_TEST) test -am -pl kafka $(ANY_TESTS) -Dtest=RandomWeeksTest -Dunit.jvm=-XX:+UseSerialGC \
		-Dunit.timeout.s=0 -Dweeks.seed=$(or $(SEED),$$(date +%s)00000) -Dweeks.seeds=$(or $(SEEDS),1000)

# A clone in another folder must give the same bytes. It gets uncommitted changes, too.
test-release: release
	rm -rf target/clone
	git clone --quiet . target/clone
	git diff --binary HEAD | git -C target/clone apply --allow-empty
	$(MAKE) -C target/clone release
	diff dist/SHA256SUMS target/clone/dist/SHA256SUMS
	rm -rf target/clone

# The tools come first, because the release takes minutes.
test-platforms:
	@scripts/check-tools platforms
	$(MAKE) release
	tests/platforms/run

test-demo: java
	QUICK=1 scripts/demo

# Three brokers under floods, restarts and leader moves, one class at a time. QUICK=1 runs those with
# @Ci, at a small size. KAFKA=3.9.2 tests another version, and TEST=NAME runs a single class.
test-cluster: engine-jni
	scripts/broker-jars $(KAFKA)
	$(IT) '-Dit.test=$(or $(TEST),**/cluster/*)' -Djunit.jupiter.execution.parallel.enabled=false \
		$(if $(QUICK),$(if $(TEST),,-Dit.tags=ci),-Dit.long=true -Dit.tools=true -Dit.test.timeout.s=3000) \
		$(if $(KAFKA),-Dtollgate.cluster.version=$(KAFKA))
	@sed -n '/^ *[0-9]* s: /p' java/it/target/failsafe-reports/*.cluster.$(or $(TEST),*)-output.txt

test-cluster-ci:
	@$(MAKE) --no-print-directory test-cluster QUICK=1

# Flink and Kafka Streams with exactly-once delivery, over the quota. A Flink job with packed IDs in a
# failing cluster, and the warning that it gets before a refusal for the heap. Takes 20 minutes.
test-frameworks: engine-jni broker-jars
	$(IT) -Dit.test=Frameworks,FlinkSecondSink,FlinkForecast,FlinkFailures -Djunit.jupiter.execution.parallel.enabled=false
	@grep -h -e ' records once; ' -e '^flink, ' java/it/target/failsafe-reports/*.frameworks.*-output.txt

# Sends 10 million producer IDs, or COUNT, to a broker with the agent and 256 MB of heap. Takes a
# quarter of an hour. CI sends 60,000.
test-flood: engine-jni
	$(IT) -Dit.test=FloodIT -Dit.timeout.s=7200 -Dit.test.timeout.s=7200 -Dtollgate.flood=$(or $(COUNT),10000000)
	@cat java/it/target/flood.txt

# The slowest tests, such as floods of up to three simulated days and a million principals. Takes
# half an hour.
slow: soak
	$(CARGO_TEST) --test engine -- --ignored --nocapture rules:: false_positives:: flood::

# Compares the engine under eight threads with an exact model, for a minute. SECONDS=600 runs for
# longer, and SEED=n repeats a run.
soak:
	$(CARGO_TEST) --test engine -- --ignored --nocapture soak::

# Gives random bytes to the C ABI, to restore, and to the readers of a broker's files. Each runs for
# 60 seconds, or for SECONDS.
fuzz:
	SECONDS_EACH=$(or $(SECONDS),60) fuzz/run

## Update generated files and measured pages

header: ## include/tollgate.h, THIRD-PARTY.txt, and the texts of the statistics
	scripts/generate
	TOLLGATE_BLESS=1 $(CARGO_TEST) --test external -- header:: third_party::

bench: engine-jni lib reports ## docs/library-measurements.md: Tollgate and other libraries, in ROUNDS=7 rounds of a minute; QUICK=1 only tries them
	benches/run $(or $(ROUNDS),$(if $(QUICK),1,7))

test-clients: lint-clients engine-jni reports ## docs/clients.md: each client library over the quota; CLIENTS=sarama,kafkajs tests only these, KAFKA=3.5.2 an older broker
	tests/clients/build $(subst $(comma), ,$(CLIENTS))
	$(if $(KAFKA),scripts/broker-jars $(KAFKA))
	$(IT) -Dit.test=ClientLibraries -Dtollgate.clients=$(CLIENTS) $(if $(KAFKA),-Dtollgate.clients.kafka=$(KAFKA))

test-cost: engine-jni reports ## docs/measurements.md: what a request costs, in four minutes; TEST=HookCost only writes the page
	$(IT) '-Dit.test=$(or $(TEST),HookCost$(comma)AgentCost)'

test-start-cost: engine-jni reports ## docs/measurements.md: a broker's start and memory with and without the agent
	$(IT) -Dit.test=StartCost

# HEAP_MB is the guarded broker's heap beside a million entries. With QUICK=1, HeapStore only tries
# smaller floods.
HEAP_COSTS := HeapBytes,HeapAppend,HeapMillion,HeapNeighbour,HeapCollector,HeapFloodCost,HeapThread,HeapStore
test-heap-cost: engine-jni reports ## docs/measurements.md: what packing and the store cost, in a quarter of an hour; TEST=HeapStore measures one part
	$(IT) '-Dit.test=$(or $(TEST),$(HEAP_COSTS))' $(if $(HEAP_MB),-Dtollgate.heap.mb=$(HEAP_MB)) $(if $(QUICK),-Dtollgate.quick=true)

test-heap-walks: engine-jni reports ## docs/measurements.md: Kafka's walks over packed state, in seven minutes; WALKS=compaction,expiry,replay,roll,describe,load,list selects some
	$(IT) -Dit.test=Walks -Dtollgate.walks=$(WALKS)

test-heap-day: engine-jni reports ## docs/measurements.md: PagerDuty's whole day in 128 MiB of heap, in eight minutes; COUNT=10000000 only tries it
	$(IT) -Dit.test=HeapDay $(if $(COUNT),-Dtollgate.day.producers=$(COUNT))

test-heap-ids: engine-jni reports ## docs/measurements.md: 2.5 million transactional IDs in 256 MiB, in half an hour; TEST=cpu or TEST=ids measures one part
	$(IT) '-Dit.test=HeapIds$(if $(TEST),#$(TEST))' -Dit.timeout.s=7200 -Dit.test.timeout.s=7200 -Djunit.jupiter.execution.parallel.enabled=false

test-kafka-suite: engine-jni reports ## docs/measurements.md: Kafka's own tests with the agent, in an hour; PACKED=1 keeps all entries on disk; KAFKA=4.0.0 and CLASSES=a,b select some
	scripts/maven package -DskipTests -am -pl kafka
	java/kafka-suite/run

# The tests behind docs/rates.md.
rates: engine-jni
	$(CARGO_TEST) --features jni --test engine -- rates:: vectors::
	$(MAVEN_TEST) verify -pl engine -Dtest=KafkaRateTest,KafkaTokenBucketTest -Dit.test=none
