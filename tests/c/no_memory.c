/* A snapshot or a restore for which the system has no memory fails, and the process goes on. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <tollgate.h>
#include <unistd.h>

static int checks;

#define CHECK(condition)                                                \
    do {                                                                \
        checks++;                                                       \
        if (!(condition)) {                                             \
            fprintf(stderr, "line %d: %s\n", __LINE__, #condition);     \
            exit(1);                                                    \
        }                                                               \
    } while (0)

/* Lets the process have so many mebibytes more than it has now. */
static void limit_the_memory(struct rlimit limit, unsigned long mebibytes) {
    unsigned long pages = 0;
    FILE *sizes = fopen("/proc/self/statm", "r");
    CHECK(sizes != nullptr && fscanf(sizes, "%lu", &pages) == 1);
    fclose(sizes);
    limit.rlim_cur = pages * (unsigned long)sysconf(_SC_PAGESIZE) + (mebibytes << 20);
    CHECK(setrlimit(RLIMIT_AS, &limit) == 0);
}

/* The first layer would take 88 MB, which the system no longer gives. */
static void a_filter_goes_on_with_a_smaller_layer(struct rlimit before) {
    tollgate_bloom_filter *seen = nullptr;
    CHECK(tollgate_bloom_filter_new(100000000, 3600000, 0.001, &seen, nullptr, 0) == TOLLGATE_STATUS_OK);
    limit_the_memory(before, 1);
    CHECK(tollgate_bloom_filter_insert(seen, tollgate_integer(7)));
    CHECK(!tollgate_bloom_filter_insert(seen, tollgate_integer(7)));
    CHECK(setrlimit(RLIMIT_AS, &before) == 0);
    tollgate_bloom_filter_free(seen);
}

/* The filter has no limit of its own, and its keys would take 20 MB. */
static void a_filter_forgets_old_keys_if_the_system_has_no_memory(struct rlimit before) {
    const uint64_t keys = 4000000;
    tollgate_bloom_filter *seen = nullptr;
    CHECK(tollgate_bloom_filter_new(1000, 3600000, 0.001, &seen, nullptr, 0) == TOLLGATE_STATUS_OK);
    limit_the_memory(before, 4);
    for (uint64_t key = 0; key < keys; key++) {
        tollgate_bloom_filter_insert(seen, tollgate_integer(key));
    }
    CHECK(tollgate_bloom_filter_lost_keys(seen) > 0);
    CHECK(tollgate_bloom_filter_contains(seen, tollgate_integer(keys - 1)));
    CHECK(setrlimit(RLIMIT_AS, &before) == 0);
    tollgate_bloom_filter_free(seen);
}

/* The engine has no limit of its own, and gets 8 MiB. It runs in a child, because the allocator
 * keeps what is freed. */
static void an_engine_goes_on_if_the_system_has_no_memory(struct rlimit before, uint64_t key_limit, int names) {
    const uint64_t keys = 4000000;
    int status = 0;
    const pid_t child = fork();
    if (child != 0) {
        CHECK(child > 0 && waitpid(child, &status, 0) == child && status == 0);
        return;
    }
    tollgate_config *config = tollgate_config_new();
    tollgate_engine *engine = nullptr;
    tollgate_principal *principal = nullptr;
    tollgate_totals totals;
    uint64_t last = 0, forgotten = 0;
    CHECK(tollgate_config_set_max_principals(config, 100000) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_set_default_key_limit(engine, key_limit, 0) == TOLLGATE_STATUS_OK);
    limit_the_memory(before, 8);
    for (int number = 0; number < names; number++) {
        char name[16];
        tollgate_principal_free(principal);
        tollgate_intern(engine, name, (size_t)sprintf(name, "%d", number), 0, &principal);
        for (uint64_t key = 0; key < keys / (uint64_t)names; key++) {
            last = tollgate_track(engine, principal, key, 0);
            if (key_limit == TOLLGATE_NO_KEY_LIMIT && key >= 100000) {
                forgotten += !tollgate_contains(engine, principal, key - 100000, 0);
            }
        }
    }
    CHECK(tollgate_read_totals(engine, 0, &totals) == TOLLGATE_STATUS_OK);
    if (names > 1) {
        CHECK(totals.overflow_interns > 0);
    } else if (key_limit == TOLLGATE_NO_KEY_LIMIT) {
        CHECK(totals.evicted_layers > 0 && tollgate_contains(engine, principal, keys - 1, 0));
        /* A false positive is recorded nowhere, so it goes with the layer that has caused it. */
        CHECK(totals.stats.known < keys / 500 && forgotten <= totals.stats.known);
    } else {
        CHECK(tollgate_decision_kind(last) == TOLLGATE_KIND_THROTTLED && tollgate_contains(engine, principal, 0, 0));
        CHECK(tollgate_refusal(engine, principal, nullptr, keys, 0) == TOLLGATE_REASON_MEMORY);
    }
    _exit(0);
}

int main() {
    char error[160] = "";
    tollgate_config *config = tollgate_config_new();
    tollgate_engine *engine = nullptr, *restored = nullptr;
    tollgate_principal *alice = nullptr;
    size_t length;
    struct rlimit before;
    /* First, because the allocator keeps what the other tests have freed. */
    CHECK(getrlimit(RLIMIT_AS, &before) == 0);
    an_engine_goes_on_if_the_system_has_no_memory(before, TOLLGATE_NO_KEY_LIMIT, 1);
    an_engine_goes_on_if_the_system_has_no_memory(before, TOLLGATE_NO_KEY_LIMIT, 100000);
    an_engine_goes_on_if_the_system_has_no_memory(before, 100000000, 1);
    a_filter_forgets_old_keys_if_the_system_has_no_memory(before);

    /* Each of these principals takes over a mebibyte. */
    CHECK(tollgate_config_set_false_positive_rate(config, 1e-6) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    for (char name = 'a'; name <= 'z'; name++) {
        tollgate_principal_free(alice);
        tollgate_intern(engine, &name, 1, 0, &alice);
        for (uint64_t key = 0; key < 100000; key++) {
            tollgate_track(engine, alice, key, 0);
        }
    }
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 0);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(length > 20 << 20);

    limit_the_memory(before, 1);
    CHECK(tollgate_snapshot_new(engine, 0) == nullptr);
    CHECK(tollgate_engine_restore(config, bytes, length, 0, &restored, nullptr, error, sizeof error) ==
          TOLLGATE_STATUS_FULL);
    CHECK(strstr(error, "not enough memory for a restore") != nullptr && restored == nullptr);
    CHECK(tollgate_contains(engine, alice, 99, 0));

    CHECK(setrlimit(RLIMIT_AS, &before) == 0);
    CHECK(tollgate_engine_restore(config, bytes, length, 0, &restored, nullptr, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_engine_free(restored);
    tollgate_snapshot_free(snapshot);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    a_filter_goes_on_with_a_smaller_layer(before);
    printf("memory: %d checks\n", checks);
    return 0;
}
