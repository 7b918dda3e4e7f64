/* Calls every exported function on a thread with the smallest stack: 16 kB, or PTHREAD_STACK_MIN
 * if that is more. An overflow ends the program with SIGSEGV. tests/c/check checks that no
 * function is missing here. Large values are static, so that this file leaves the stack to the
 * library. */
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tollgate.h>

constexpr unsigned MINUTE = 60000;
constexpr unsigned KEYS = 3000;
#define NAME(text) (text), sizeof(text) - 1

static int checks;

#define CHECK(condition) check(condition, __LINE__, #condition)
#define SUCCEEDS(call) CHECK((call) == TOLLGATE_STATUS_OK)

static void check(bool holds, int line, const char *what) {
    checks++;
    if (!holds) {
        printf("stack: %s:%d: %s\n", __FILE__, line, what);
        exit(1);
    }
}

/* The header has these two inline, which would hide the library's. */
uint8_t exported_kind(uint64_t decision) __asm__("tollgate_decision_kind");
uint32_t exported_retry_after_ms(uint64_t decision) __asm__("tollgate_decision_retry_after_ms");

static char text[512];
static uint64_t keys[KEYS], decisions[KEYS];
static tollgate_source sources[64];
static tollgate_stats stats;
static tollgate_totals totals;

static tollgate_config *settings(tollgate_limiter limiter) {
    tollgate_filter_size size;
    tollgate_config *config = tollgate_config_new();
    SUCCEEDS(tollgate_config_set_window_ms(config, 60 * MINUTE));
    SUCCEEDS(tollgate_config_set_layers(config, 4));
    SUCCEEDS(tollgate_config_set_false_positive_rate(config, 0.001));
    SUCCEEDS(tollgate_config_set_limiter(config, limiter, text, sizeof text));
    SUCCEEDS(tollgate_config_set_max_throttle_ms(config, 1000));
    SUCCEEDS(tollgate_config_set_max_principals(config, 100));
    SUCCEEDS(tollgate_config_set_max_memory_bytes(config, 1 << 20));
    SUCCEEDS(tollgate_config_set_monotonic_clock(config, false));
    SUCCEEDS(tollgate_config_set_clock_kind(config, TOLLGATE_CLOCK_KIND_REAL, text, sizeof text));
    SUCCEEDS(tollgate_config_set_seed(config, 42));
    SUCCEEDS(tollgate_config_set_default_key_limit(config, TOLLGATE_NO_KEY_LIMIT));
    SUCCEEDS(tollgate_config_set_default_quota(config, 8000.0, 1.0, text, sizeof text));
    CHECK(tollgate_config_set_default_quota(config, -1e-300, 1.0, text, sizeof text) == TOLLGATE_STATUS_OUT_OF_RANGE);
    SUCCEEDS(tollgate_config_size(config, KEYS, &size, text, sizeof text));
    return config;
}

/* Takes a principal through its table, several layers and refusals, with more sources than the
 * engine counts. Half of each period's keys are those of the period before. Returns the last
 * time. */
static uint64_t grow(const tollgate_engine *engine, const tollgate_principal *alice) {
    uint64_t now = 0;
    for (uint64_t period = 0; period < 6; period++) {
        now = period * 15 * MINUTE;
        for (uint64_t i = 0; i < KEYS; i++) {
            keys[i] = period * KEYS / 2 + i;
        }
        SUCCEEDS(tollgate_track_many_from(engine, alice, 1, keys, 30, now, decisions));
        for (uint64_t i = 0; i < 100; i++) {
            tollgate_track_from(engine, alice, i, keys[i], now);
            tollgate_track(engine, alice, keys[100 + i], now);
            tollgate_touch(engine, alice, keys[200 + i], now);
            tollgate_remember(engine, alice, keys[300 + i], now);
        }
        SUCCEEDS(tollgate_track_many_from(engine, alice, 2, keys, KEYS / 2, now, decisions));
        SUCCEEDS(tollgate_track_many(engine, alice, keys, KEYS, now, decisions));
        tollgate_sweep(engine, now);
    }
    CHECK(tollgate_contains(engine, alice, keys[300], now));
    return now;
}

static void quotas(const tollgate_engine *engine, const tollgate_principal *alice, uint64_t now) {
    SUCCEEDS(tollgate_set_quota(engine, NAME("alice"), 1.0, 0.0, now, text, sizeof text));
    SUCCEEDS(tollgate_track_many(engine, alice, keys, KEYS, now, decisions));
    tollgate_track(engine, alice, UINT64_MAX, now);
    const uint64_t refused = tollgate_track_from(engine, alice, 2, UINT64_MAX - 1, now);
    CHECK(exported_kind(refused) == TOLLGATE_KIND_THROTTLED && exported_retry_after_ms(refused) > 0);
    SUCCEEDS(tollgate_set_unlimited(engine, NAME("alice"), now));
    SUCCEEDS(tollgate_clear_quota(engine, NAME("alice"), now));
    SUCCEEDS(tollgate_clear_default_quota(engine, now));
    SUCCEEDS(tollgate_set_default_quota(engine, 8000.0, 1.0, now, text, sizeof text));
}

static void key_limits(const tollgate_engine *engine, const tollgate_principal *alice, uint64_t now) {
    uint64_t number;
    SUCCEEDS(tollgate_set_key_limit(engine, NAME("alice"), 100, now));
    SUCCEEDS(tollgate_read_key_limit(engine, alice, &number));
    (void)tollgate_has_own_key_limit(engine, alice);
    (void)tollgate_has_own_quota(engine, alice);
    const uint64_t key = tollgate_key_of(engine, NAME("a key that is new"));
    CHECK(tollgate_has_place(engine, alice));
    CHECK(exported_kind(tollgate_track(engine, alice, key, now)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_refusal(engine, alice, nullptr, key, now) == TOLLGATE_REASON_KEY_LIMIT);
    SUCCEEDS(tollgate_wait_ms(engine, alice, 1, now, &number));
    SUCCEEDS(tollgate_wait_ms_from(engine, alice, 2, 1, now, &number));
    SUCCEEDS(tollgate_clear_key_limit(engine, NAME("alice"), now));
    SUCCEEDS(tollgate_set_default_key_limit(engine, TOLLGATE_NO_KEY_LIMIT, now));
}

static void reads(const tollgate_engine *engine, const tollgate_principal *alice, uint64_t now) {
    tollgate_principal *listed[2];
    uint64_t number;
    size_t count;
    SUCCEEDS(tollgate_read_stats(engine, alice, now, &stats));
    CHECK(stats.layers >= 3);
    SUCCEEDS(tollgate_read_totals(engine, now, &totals));
    SUCCEEDS(tollgate_read_ignored_sources(engine, &number));
    SUCCEEDS(tollgate_list_sources(engine, alice, now, sources, 64, &count));
    CHECK(count > 1);
    SUCCEEDS(tollgate_list_principals(engine, listed, 2, &count));
    CHECK(count == 2);
    tollgate_principal_free(listed[0]);
    tollgate_principal_free(listed[1]);
    SUCCEEDS(tollgate_principal_name(alice, text, sizeof text, &count));
}

static void restarts(const tollgate_config *config, const tollgate_engine *engine, uint64_t now) {
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    tollgate_engine *again = nullptr;
    tollgate_restored restored;
    size_t length;
    CHECK(path != nullptr);
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, now);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    SUCCEEDS(tollgate_engine_restore(config, bytes, length, now, &again, &restored, text, sizeof text));
    CHECK(restored.principals == 2 && restored.layers >= 3);
    tollgate_engine_free(again);
    CHECK(tollgate_engine_restore(config, bytes, length - 1, now, &again, nullptr, text, sizeof text) ==
          TOLLGATE_STATUS_DAMAGED);

    SUCCEEDS(tollgate_snapshot_write(snapshot, path, strlen(path), text, sizeof text));
    SUCCEEDS(tollgate_engine_save(engine, path, strlen(path), now, text, sizeof text));
    SUCCEEDS(tollgate_engine_restore_file(config, path, strlen(path), now, &again, nullptr, text, sizeof text));
    tollgate_engine_free(again);
    CHECK(remove(path) == 0);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), now, &again, nullptr, text, sizeof text) ==
          TOLLGATE_STATUS_IO);
    tollgate_snapshot_free(snapshot);
}

/* Making room for a layer is the deepest path of a decision. */
static void fill_the_memory(const tollgate_engine *engine, const tollgate_principal *bob, uint64_t now) {
    SUCCEEDS(tollgate_set_unlimited(engine, NAME("bob"), now));
    for (uint64_t call = 0; call < 300; call++) {
        for (uint64_t i = 0; i < KEYS; i++) {
            keys[i] = call * KEYS + i;
        }
        SUCCEEDS(tollgate_track_many_from(engine, bob, call, keys, KEYS, now, decisions));
    }
    SUCCEEDS(tollgate_read_totals(engine, now, &totals));
    CHECK(totals.evicted_layers > 0);
    /* With a quota of his own, no sweep would drop Bob. */
    SUCCEEDS(tollgate_clear_quota(engine, NAME("bob"), now));
}

/* Under a key limit, pages grow and split until the memory is full. */
static void fill_a_table(const tollgate_config *config) {
    tollgate_engine *engine = nullptr;
    tollgate_principal *carol = nullptr, *dave = nullptr;
    uint64_t refused = 0;
    SUCCEEDS(tollgate_engine_new(config, &engine, text, sizeof text));
    SUCCEEDS(tollgate_clear_default_quota(engine, 0));
    SUCCEEDS(tollgate_set_default_key_limit(engine, 1000000, 0));
    SUCCEEDS(tollgate_intern(engine, NAME("dave"), 0, &dave));
    CHECK(exported_kind(tollgate_track(engine, dave, 0, 0)) == TOLLGATE_KIND_ADMITTED);
    SUCCEEDS(tollgate_intern(engine, NAME("carol"), 0, &carol));
    uint64_t now = 0;
    for (uint64_t call = 0; refused == 0; call++) {
        for (uint64_t i = 0; i < KEYS; i++) {
            keys[i] = call * KEYS + i;
        }
        now = call < 2 ? call * 15 * MINUTE : 30 * MINUTE;
        SUCCEEDS(tollgate_track_many(engine, carol, keys, KEYS, now, decisions));
        SUCCEEDS(tollgate_read_refused_for_memory(engine, &refused));
    }
    CHECK(tollgate_forget(engine, carol, 100, now).is_removed);
    restarts(config, engine, now);
    tollgate_principal_free(carol);
    tollgate_principal_free(dave);
    tollgate_engine_free(engine);
}

static void an_engine(tollgate_limiter limiter) {
    tollgate_config *config = settings(limiter);
    tollgate_engine *engine = nullptr;
    tollgate_principal *alice = nullptr, *bob = nullptr;
    SUCCEEDS(tollgate_engine_new(config, &engine, text, sizeof text));
    SUCCEEDS(tollgate_intern(engine, NAME("alice"), 0, &alice));
    const uint64_t now = grow(engine, alice);
    /* Bob stays within his table until after the restarts. */
    SUCCEEDS(tollgate_intern(engine, NAME("bob"), now, &bob));
    SUCCEEDS(tollgate_track_many(engine, bob, keys, 60, now, decisions));
    reads(engine, alice, now);
    quotas(engine, alice, now);
    key_limits(engine, alice, now);
    restarts(config, engine, now);
    fill_the_memory(engine, bob, now);
    CHECK(tollgate_sweep(engine, now + 180 * MINUTE) == 2);
    tollgate_principal_free(alice);
    tollgate_principal_free(bob);
    tollgate_engine_free(engine);
    fill_a_table(config);
    tollgate_config_free(config);
}

static uint64_t read_clock(void *now) {
    return *(uint64_t *)now;
}

/* These calls make layers, and evict others for them. */
static void filter_takes_many(const tollgate_bloom_filter *filter) {
    static tollgate_key many[KEYS];
    static bool answers[KEYS];
    for (uint64_t first = 0; tollgate_bloom_filter_lost_keys(filter) == 0; first += KEYS) {
        for (size_t n = 0; n < KEYS; n++) {
            many[n] = tollgate_integer(first + n);
        }
        SUCCEEDS(tollgate_bloom_filter_insert_many(filter, many, KEYS, answers));
    }
    SUCCEEDS(tollgate_bloom_filter_contains_many(filter, many, KEYS, answers));
    CHECK(answers[KEYS - 1]);
}

static void filter_restarts() {
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    tollgate_bloom_filter *filter = nullptr, *again = nullptr;
    uint64_t now = 0;
    size_t length;
    CHECK(path != nullptr);
    SUCCEEDS(tollgate_bloom_filter_restore_file(1000, MINUTE, 1e-6, 1 << 20, read_clock, &now, path, strlen(path),
                                                &filter, text, sizeof text));
    filter_takes_many(filter);
    tollgate_snapshot *snapshot = tollgate_bloom_filter_snapshot_new(filter);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    SUCCEEDS(tollgate_bloom_filter_restore(1000, MINUTE, 1e-6, 0, read_clock, &now, bytes, length, &again, text,
                                           sizeof text));
    tollgate_snapshot_free(snapshot);
    SUCCEEDS(tollgate_bloom_filter_save(again, path, strlen(path), text, sizeof text));
    tollgate_bloom_filter_free(again);
    SUCCEEDS(tollgate_bloom_filter_restore_file(1000, MINUTE, 1e-6, 0, read_clock, &now, path, strlen(path), &again,
                                                text, sizeof text));
    CHECK(tollgate_bloom_filter_estimated_keys(filter) > KEYS);
    CHECK(tollgate_bloom_filter_estimated_keys(again) == tollgate_bloom_filter_estimated_keys(filter));
    CHECK(remove(path) == 0);
    tollgate_bloom_filter_free(again);
    tollgate_bloom_filter_free(filter);
}

/* The filter grows until it loses keys, and then a call cleans up. */
static void a_bloom_filter() {
    tollgate_bloom_filter *filter = nullptr;
    uint64_t now = 0;
    SUCCEEDS(tollgate_bloom_filter_new(1000, MINUTE, 0.001, &filter, text, sizeof text));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_text("order")));
    tollgate_bloom_filter_free(filter);
    SUCCEEDS(tollgate_bloom_filter_new_with(1000, MINUTE, 1e-6, 1 << 20, read_clock, &now, &filter, text, sizeof text));
    for (uint64_t key = 0; key < 300000; key++) {
        tollgate_bloom_filter_insert(filter, tollgate_integer(key));
    }
    CHECK(tollgate_bloom_filter_lost_keys(filter) > 0);
    const uint64_t full = tollgate_bloom_filter_memory_bytes(filter);
    now = 3 * MINUTE;
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_integer(299999)));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_integer(299999)));
    CHECK(tollgate_bloom_filter_memory_bytes(filter) < full);
    tollgate_bloom_filter_free(filter);
}

/* The functions without a clock kind call these, so here they only need to start. */
static void clock_kinds() {
    const uint32_t real = TOLLGATE_CLOCK_KIND_REAL;
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    tollgate_bloom_filter *filter = nullptr;
    tollgate_windowed_rate *rate = nullptr;
    tollgate_token_bucket *bucket = nullptr;
    tollgate_gcra *gcra = nullptr;
    CHECK(path != nullptr);
    SUCCEEDS(tollgate_bloom_filter_new_with_clock_kind(9, MINUTE, 0.1, 0, nullptr, nullptr, real, &filter, nullptr, 0));
    tollgate_bloom_filter_free(filter);
    CHECK(tollgate_bloom_filter_restore_with_clock_kind(9, MINUTE, 0.1, 0, nullptr, nullptr, real, nullptr, 0,
                                                        &filter, nullptr, 0) == TOLLGATE_STATUS_DAMAGED);
    SUCCEEDS(tollgate_bloom_filter_restore_file_with_clock_kind(9, MINUTE, 0.1, 0, nullptr, nullptr, real, path,
                                                                strlen(path), &filter, nullptr, 0));
    tollgate_bloom_filter_free(filter);
    SUCCEEDS(tollgate_windowed_rate_new_with_clock_kind(TOLLGATE_POLICY_GRID, 2, 1000, real, &rate, nullptr, 0));
    tollgate_windowed_rate_free(rate);
    SUCCEEDS(tollgate_token_bucket_new_with_clock_kind(1.0, 1.0, 0, real, &bucket, nullptr, 0));
    tollgate_token_bucket_free(bucket);
    SUCCEEDS(tollgate_gcra_new_with_clock_kind(1.0, 1.0, 0, real, &gcra, nullptr, 0));
    tollgate_gcra_free(gcra);
}

static void limiter_restarts(const tollgate_key_limiter_config *config, const tollgate_key_limiter *limiter) {
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    tollgate_key_limiter *again = nullptr;
    tollgate_restored restored;
    size_t length;
    CHECK(path != nullptr);
    tollgate_snapshot *snapshot = tollgate_key_limiter_snapshot_new(limiter);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    SUCCEEDS(tollgate_key_limiter_restore(config, bytes, length, &again, text, sizeof text));
    tollgate_key_limiter_free(again);
    tollgate_snapshot_free(snapshot);

    SUCCEEDS(tollgate_key_limiter_save(limiter, path, strlen(path), text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_restore_file(config, path, strlen(path), &again, text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_read_restored(again, &restored));
    CHECK(restored.principals == 1);
    tollgate_key_limiter_free(again);
    CHECK(remove(path) == 0);
    SUCCEEDS(tollgate_key_limiter_restore_file(config, path, strlen(path), &again, text, sizeof text));
    tollgate_key_limiter_free(again);
}

static void count_tenant(void *count, const tollgate_key *tenant, const tollgate_tenant_usage *usage) {
    *(int *)count += tenant != NULL && usage != NULL;
}

static void own_limits(const tollgate_key_limiter *limiter, tollgate_key tenant_with_one_key) {
    tollgate_tenant_usage usage;
    int tenants = 0;
    SUCCEEDS(tollgate_key_limiter_read_usage(limiter, tenant_with_one_key, &usage));
    SUCCEEDS(tollgate_key_limiter_for_each_tenant(limiter, count_tenant, &tenants));
    CHECK(usage.active_keys == 1 && tenants > 0);
    CHECK(tollgate_key_limiter_insert(limiter, tenant_with_one_key, tollgate_text("more")).outcome ==
          TOLLGATE_OUTCOME_NEW);
    const tollgate_key more = tollgate_text("more");
    tollgate_insertion insertion;
    SUCCEEDS(tollgate_key_limiter_insert_many(limiter, tenant_with_one_key, &more, 1, &insertion));
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_REPEAT);
    CHECK(tollgate_key_limiter_forget(limiter, tenant_with_one_key, tollgate_text("more")));
    SUCCEEDS(tollgate_key_limiter_set_key_limit(limiter, tenant_with_one_key, 10, text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_set_quota(limiter, tenant_with_one_key, 1.0, 0.0, text, sizeof text));
    CHECK(tollgate_key_limiter_remaining(limiter, tenant_with_one_key) == 1);
    SUCCEEDS(tollgate_key_limiter_set_unlimited(limiter, tenant_with_one_key, text, sizeof text));
    CHECK(tollgate_key_limiter_remaining(limiter, tenant_with_one_key) == 9);
    SUCCEEDS(tollgate_key_limiter_clear_key_limit(limiter, tenant_with_one_key));
    SUCCEEDS(tollgate_key_limiter_clear_quota(limiter, tenant_with_one_key));
    SUCCEEDS(tollgate_key_limiter_set_default_key_limit(limiter, 5));
    SUCCEEDS(tollgate_key_limiter_set_default_quota(limiter, 1.0, 0.0, text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_clear_default_quota(limiter));
    CHECK(!tollgate_key_limiter_is_active(limiter, tenant_with_one_key, tollgate_text("more")));
    SUCCEEDS(tollgate_key_limiter_reset(limiter, tenant_with_one_key));
    CHECK(tollgate_key_limiter_remaining(limiter, tenant_with_one_key) == 5);
}

/* One tenant fills the memory. Later, another tenant's call cleans up. */
static void a_key_limiter() {
    const tollgate_key tenant = tollgate_bytes(keys, 100);
    tollgate_key_limiter *limiter = nullptr;
    uint64_t now = 0;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    SUCCEEDS(tollgate_key_limiter_config_set_key_limit(config, 1000000));
    SUCCEEDS(tollgate_key_limiter_config_set_quota(config, 1e9, 1.0, text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_config_set_window_ms(config, MINUTE));
    SUCCEEDS(tollgate_key_limiter_config_set_max_tenants(config, 1));
    SUCCEEDS(tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20));
    SUCCEEDS(tollgate_key_limiter_config_set_clock(config, read_clock, &now));
    SUCCEEDS(tollgate_key_limiter_config_set_clock_kind(config, TOLLGATE_CLOCK_KIND_EVENT_TIME, text, sizeof text));
    SUCCEEDS(tollgate_key_limiter_new(config, &limiter, text, sizeof text));
    tollgate_verdict verdict = {};
    for (uint64_t key = 0; verdict.reason == TOLLGATE_VERDICT_REASON_ACTIVE; key++) {
        /* The first key is active, so the second one is left to the slow path within this call. */
        const tollgate_key batch[] = {tollgate_integer(0), tollgate_integer(key)};
        tollgate_verdict verdicts[2];
        SUCCEEDS(tollgate_key_limiter_check_many(limiter, tenant, batch, 2, verdicts));
        verdict = verdicts[1];
    }
    CHECK(!verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_MEMORY);
    CHECK(tollgate_key_limiter_refused_for_room(limiter) == 1);
    CHECK(tollgate_key_limiter_forget(limiter, tenant, tollgate_integer(100)));
    limiter_restarts(config, limiter);
    now = 3 * MINUTE;
    CHECK(tollgate_key_limiter_check(limiter, tollgate_text("bob"), tollgate_text("phone")).allowed);
    CHECK(tollgate_key_limiter_tenants(limiter) == 1 && tollgate_key_limiter_memory_bytes(limiter) < 1 << 19);
    own_limits(limiter, tollgate_text("bob"));
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
}

static void a_rate(tollgate_policy policy) {
    tollgate_windowed_rate *rate = nullptr;
    SUCCEEDS(tollgate_windowed_rate_new(policy, 1000, 1000, &rate, text, sizeof text));
    for (uint64_t second = 0; second < 1100; second++) {
        tollgate_windowed_rate_record(rate, 10, second * 1000);
    }
    CHECK(tollgate_windowed_rate_per_second(rate, 1100000) > 1);
    CHECK(tollgate_windowed_rate_window_ms(rate, 1100000) > 0);
    CHECK(tollgate_windowed_rate_throttle_ms(rate, 1.0, 1100000) > 0);
    tollgate_windowed_rate_free(rate);
}

static void buckets() {
    tollgate_token_bucket *bucket = nullptr;
    SUCCEEDS(tollgate_token_bucket_new(1.0, 1.0, 0, &bucket, text, sizeof text));
    CHECK(tollgate_token_bucket_charge(bucket, 2.0, 0) > 0);
    CHECK(tollgate_token_bucket_charge_strict(bucket, 1.0, 0) > 0);
    CHECK(tollgate_token_bucket_tokens(bucket, 0) < 0);
    tollgate_token_bucket_free(bucket);

    tollgate_gcra *gcra = nullptr;
    SUCCEEDS(tollgate_gcra_new(1.0, 1.0, 0, &gcra, text, sizeof text));
    CHECK(tollgate_gcra_charge(gcra, 0) == 0);
    CHECK(tollgate_gcra_tokens(gcra, 0) < 1);
    tollgate_gcra_free(gcra);
}

static void estimators() {
    tollgate_dispatch_estimator *estimator = nullptr;
    SUCCEEDS(tollgate_dispatch_estimator_new(true, &estimator));
    tollgate_dispatch_estimator_free(estimator);
    SUCCEEDS(tollgate_dispatch_estimator_starting_at(true, 2.5, &estimator, text, sizeof text));
    tollgate_dispatch_estimator_record_push(estimator, 10, 3);
    CHECK(tollgate_dispatch_estimator_average(estimator) > 2.5);
    CHECK(tollgate_dispatch_estimator_is_precise(estimator));
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, 100, 100) > 0);
    SUCCEEDS(tollgate_dispatch_estimator_to_json(estimator, text, sizeof text, nullptr));
    tollgate_dispatch_estimator_free(estimator);
}

static void *call_everything(void *unused) {
    CHECK(tollgate_abi_version() == TOLLGATE_ABI_VERSION);
    CHECK(strcmp(tollgate_version(), TOLLGATE_VERSION) == 0);
    CHECK(strcmp(tollgate_status_text(TOLLGATE_STATUS_OK), "ok") == 0);
    an_engine(TOLLGATE_LIMITER_TOKEN_BUCKET);
    an_engine(TOLLGATE_LIMITER_WINDOWED);
    a_bloom_filter();
    clock_kinds();
    filter_restarts();
    a_key_limiter();
    a_rate(TOLLGATE_POLICY_GRID);
    a_rate(TOLLGATE_POLICY_OVERLAP);
    a_rate(TOLLGATE_POLICY_SLIDING);
    buckets();
    estimators();
    return unused;
}

int main() {
    const size_t least = (size_t)PTHREAD_STACK_MIN;
    pthread_attr_t attributes;
    pthread_t thread;
    CHECK(pthread_attr_init(&attributes) == 0);
    CHECK(pthread_attr_setstacksize(&attributes, least > 16384 ? least : 16384) == 0);
    CHECK(pthread_create(&thread, &attributes, call_everything, nullptr) == 0);
    CHECK(pthread_join(thread, nullptr) == 0);
    printf("stack: %d checks\n", checks);
    return 0;
}
