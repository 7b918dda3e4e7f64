# What changes without a commit: advisories, and what fresh seeds find. A failure prints its seed.
# The deep checks, the quick start and coverage are here because they are too slow for each commit.
#
# Checked with actionlint only: this file has never run on GitHub's runners.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  engine:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        # `loom` runs all models of loom, and all scenarios of shuttle.
        target: [loom, loom-weakened, tsan, fuzz SECONDS=600]
    steps:
      - uses: actions/checkout@v5
      # The sanitizers need unstable flags, which a new Rust may change.
      - run: rustup default 1.100.1
      # libFuzzer is written in C++, and weaken.py in Python.
      - run: sudo apt-get update -qq && sudo apt-get install -y g++ python3
      - run: make ${{ matrix.target }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: findings-${{ strategy.job-index }}
          path: |
            target/fuzz/artifacts
            target/tsan/report.*
          if-no-files-found: ignore

  planted-faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/tools
      - run: rustup update --no-self-update stable
      - run: make test-planted-faults

  fresh-seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        target: [test-policy SEEDS=3000, test-lives, test-lives KAFKA=3.9.2-scala212, soak]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: rustup update --no-self-update stable
      - run: make ${{ matrix.target }}

  other-versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        target: [test-generations, test-c-all]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/tools
      - run: rustup update --no-self-update stable
      - run: scripts/check-tools install
      - run: make ${{ matrix.target }}

  quick-start:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/tools
      - run: rustup update --no-self-update stable
      - run: sudo apt-get update -qq && sudo apt-get install -y locales language-pack-tr python3-venv
      - name: The user is not root
        run: test "$(id -u)" != 0
      - run: .ci/quick-start "$RUNNER_TEMP/home"

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: rustup update --no-self-update stable
      - run: rustup component add llvm-tools
      - run: cargo install --locked --version 0.9.4 cargo-llvm-cov
      - run: make coverage
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: coverage
          path: target/coverage

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check advisories
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - run: rustup update --no-self-update stable
      - run: scripts/maven package -DskipTests -am -pl kafka -P dependencies
      - run: go run github.com/google/osv-scanner/v2/cmd/osv-scanner@v2.6.0 scan source -L java/kafka/target/bom.json
