/* Uses every part of the C ABI once, through the header alone. Prints "smoke: N checks", or the
 * check that failed. */
#include <tollgate.h>
#include <tollgate.h> /* twice on purpose */

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HOUR 3600000u

static int checks;

#define CHECK(condition)                                                                                               \
    do {                                                                                                               \
        checks++;                                                                                                      \
        if (!(condition)) {                                                                                            \
            printf("smoke: %s:%d: %s\n", __FILE__, __LINE__, #condition);                                              \
            return 1;                                                                                                  \
        }                                                                                                              \
    } while (0)

#define NAME(text) (text), sizeof(text) - 1

static tollgate_kind kind(uint64_t decision) {
    return tollgate_decision_kind(decision);
}

static int versions(void) {
    CHECK(tollgate_abi_version() == TOLLGATE_ABI_VERSION);
    CHECK(strcmp(tollgate_version(), TOLLGATE_VERSION) == 0);
    CHECK(strcmp(tollgate_status_text(TOLLGATE_STATUS_OK), "ok") == 0);
    CHECK(strcmp(tollgate_status_text(-7), "unknown status") == 0);
    for (int32_t status = 0; status <= 8; status++) {
        CHECK(strcmp(tollgate_status_text(status), "unknown status") != 0);
    }
    CHECK(strcmp(tollgate_status_text(9), "unknown status") == 0);
    return 0;
}

static int settings(void) {
    char error[160];
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(config != NULL);

    CHECK(tollgate_config_set_window_ms(config, 5) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "window_ms = 5: must be 1000 to 2592000000 (milliseconds)") == 0);
    CHECK(engine == NULL);
    CHECK(tollgate_engine_new(config, &engine, error, 10) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "window_ms") == 0);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);

    CHECK(tollgate_config_set_window_ms(config, HOUR) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_layers(config, 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strncmp(error, "layers = 2: ", 12) == 0);
    CHECK(tollgate_config_set_layers(config, 4) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_false_positive_rate(config, NAN) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strncmp(error, "false_positive_rate = NaN: ", 27) == 0);
    CHECK(tollgate_config_set_false_positive_rate(config, 0.001) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_throttle_ms(config, 500) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_principals(config, 100) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_memory_bytes(config, 4u << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_seed(config, 42) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_default_quota(config, -1.0, 1.0, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strstr(error, "= -1: must be ") != NULL);
    CHECK(tollgate_config_set_default_quota(config, 2.0, 1.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);

    /* The settings took effect: two an hour, and no wait above 500 ms. */
    uint32_t alice = 0;
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 2, 0)) == TOLLGATE_KIND_ADMITTED);
    uint64_t refused = tollgate_track(engine, alice, 3, 0);
    CHECK(kind(refused) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_decision_retry_after_ms(refused) >= 1);
    CHECK(tollgate_decision_retry_after_ms(refused) <= 500);
    tollgate_engine_free(engine);
    return 0;
}

static int decisions(tollgate_engine *engine) {
    uint32_t bob = 0, again = 0;
    CHECK(tollgate_intern(engine, NAME("bob"), 1000, &bob) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("bob"), 1000, &again) == TOLLGATE_STATUS_OK);
    CHECK(bob == again);
    CHECK(tollgate_is_live(engine, bob));

    CHECK(kind(tollgate_touch(engine, bob, 7, 1000)) == TOLLGATE_KIND_NEW);
    CHECK(!tollgate_contains(engine, bob, 7, 1000));
    uint64_t first = tollgate_track(engine, bob, 7, 1000);
    CHECK(kind(first) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_decision_retry_after_ms(first) == 0);
    CHECK(kind(tollgate_track(engine, bob, 7, 1000)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_touch(engine, bob, 7, 1000)) == TOLLGATE_KIND_KNOWN);
    CHECK(tollgate_contains(engine, bob, 7, 1000));
    CHECK(kind(tollgate_remember(engine, bob, UINT64_MAX, 1000)) == TOLLGATE_KIND_KNOWN);
    CHECK(tollgate_contains(engine, bob, UINT64_MAX, 1000));

    tollgate_stats stats;
    CHECK(tollgate_read_stats(engine, bob, 1000, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.admitted == 1);
    CHECK(stats.throttled == 0);
    CHECK(stats.live_pids == 2);
    CHECK(stats.bytes > 0);
    CHECK(isnan(stats.quota_per_hour));

    /* A quota of one an hour, spaced evenly, holds from the next call on. So do changes to
     * unlimited and back to the default. */
    char error[160] = "";
    CHECK(tollgate_set_quota(engine, NAME("bob"), 0.0, 0.0, 1000, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strstr(error, "= 0: must be ") != NULL);
    CHECK(tollgate_set_quota(engine, NAME("bob"), 1.0, 0.0, 1000, error, sizeof error) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 8, 1000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, bob, 9, 1000)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_read_stats(engine, bob, 1000, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.quota_per_hour == 1.0);
    CHECK(stats.throttled == 1);
    CHECK(tollgate_set_unlimited(engine, NAME("bob"), 1000) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 9, 1000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_set_default_quota(engine, 1.0, 0.0, 1000, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 10, 1000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_clear_quota(engine, NAME("bob"), 1000) == TOLLGATE_STATUS_OK);
    /* The last quota was used up, so the next one starts without tokens. */
    CHECK(kind(tollgate_track(engine, bob, 12, 1000)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_clear_default_quota(engine, 1000) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 12, 1000)) == TOLLGATE_KIND_ADMITTED);

    tollgate_totals totals;
    CHECK(tollgate_read_totals(engine, 1000, &totals) == TOLLGATE_STATUS_OK);
    CHECK(totals.principals == 1);
    CHECK(totals.stats.throttled == 2);
    CHECK(totals.stats.admitted == 5);
    CHECK(totals.memory_bytes > 0);

    /* Idle for more than a window: swept, and the handle is stale. */
    CHECK(tollgate_sweep(engine, 1000 + 3 * (uint64_t)HOUR) == 1);
    CHECK(!tollgate_is_live(engine, bob));
    CHECK(kind(tollgate_track(engine, bob, 7, 1000 + 3 * (uint64_t)HOUR)) == TOLLGATE_KIND_STALE);
    CHECK(tollgate_read_stats(engine, bob, 1000, &stats) == TOLLGATE_STATUS_STALE);
    return 0;
}

static int sizes(void) {
    char error[160] = "";
    tollgate_filter_size size;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_size(config, 1000, &size, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(size.layer_pids >= 250 && size.layers == 5);
    CHECK(size.layer_bits == 8 * size.layer_bytes && size.bytes == 5 * size.layer_bytes);
    CHECK(size.false_positive_rate > 0 && size.false_positive_rate <= 0.001);
    CHECK(tollgate_config_size(config, UINT64_MAX, &size, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_layers(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_size(config, 1000, &size, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "layers = 1: must be 3 to 64") == 0);
    CHECK(tollgate_config_size(config, 1000, NULL, NULL, 0) != TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_size(NULL, 1000, &size, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_config_free(config);
    return 0;
}

static int principals(tollgate_engine *engine) {
    uint32_t handles[3] = {0, 0, 0}, carol = 0;
    size_t count = 77, length = 0;
    char name[8];
    CHECK(tollgate_list_principals(engine, NULL, 0, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 0);
    CHECK(tollgate_intern(engine, NAME("carol"), 0, &carol) == TOLLGATE_STATUS_OK);
    uint32_t dave = 0;
    CHECK(tollgate_intern(engine, NAME("dave, with a long name"), 0, &dave) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_list_principals(engine, handles, 1, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && handles[0] != 0 && handles[1] == 0);
    CHECK(tollgate_list_principals(engine, handles, 3, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && handles[2] == 0);
    CHECK((handles[0] == carol && handles[1] == dave) || (handles[0] == dave && handles[1] == carol));
    CHECK(tollgate_principal_name(engine, carol, name, sizeof name, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(name, "carol") == 0 && length == 5);
    CHECK(tollgate_principal_name(engine, dave, name, sizeof name, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(name, "dave, w") == 0 && length == 22);
    CHECK(tollgate_principal_name(engine, dave, NULL, 0, NULL) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_principal_name(engine, 0x12345, name, sizeof name, NULL) == TOLLGATE_STATUS_STALE);
    CHECK(tollgate_principal_name(NULL, carol, name, sizeof name, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(engine, NULL, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(engine, handles, 3, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(NULL, handles, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    return 0;
}

/* Ten at once: one source takes them all, and the next still gets some. */
static int sources(void) {
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 10.0, 1.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    uint32_t gina = 0;
    CHECK(tollgate_intern(engine, NAME("gina"), 0, &gina) == TOLLGATE_STATUS_OK);
    for (uint64_t pid = 0; pid < 20; pid++) {
        tollgate_kind expected = pid < 10 ? TOLLGATE_KIND_ADMITTED : TOLLGATE_KIND_THROTTLED;
        CHECK(kind(tollgate_track_from(engine, gina, UINT64_MAX, pid, 0)) == expected);
    }
    CHECK(kind(tollgate_track_from(engine, gina, 8, 0, 0)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track_from(engine, gina, 8, 20, 0)) == TOLLGATE_KIND_ADMITTED);

    tollgate_source listed[3] = {{0, 0}, {0, 0}, {0, 0}};
    size_t count = 77;
    CHECK(tollgate_list_sources(engine, gina, 0, NULL, 0, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 1, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && listed[0].source == UINT64_MAX && listed[1].new_pids == 0);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 3, &count) == TOLLGATE_STATUS_OK);
    CHECK(fabs(listed[0].new_pids - 10) < 1e-6);
    CHECK(listed[1].source == 8 && fabs(listed[1].new_pids - 1) < 1e-6);
    CHECK(count == 2 && listed[2].new_pids == 0);

    count = 77;
    CHECK(tollgate_list_sources(engine, 0x12345, 0, listed, 3, &count) == TOLLGATE_STATUS_STALE);
    CHECK(tollgate_list_sources(NULL, gina, 0, listed, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_sources(engine, gina, 0, NULL, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 3, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(count == 77); /* outputs only on success */
    CHECK(kind(tollgate_track_from(engine, 0x12345, 1, 2, 0)) == TOLLGATE_KIND_STALE);
    CHECK(kind(tollgate_track_from(NULL, gina, 1, 2, 0)) == TOLLGATE_KIND_FAULT);
    tollgate_engine_free(engine);
    return 0;
}

static int snapshots(void) {
    char error[200] = "";
    tollgate_engine *engine = NULL, *back = NULL;
    tollgate_restored restored;
    uint32_t erin = 0;
    size_t length = 0;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("erin"), 0, &erin) == TOLLGATE_STATUS_OK);
    for (uint64_t pid = 0; pid < 500; pid++) {
        CHECK(kind(tollgate_track(engine, erin, pid, 0)) <= TOLLGATE_KIND_ADMITTED);
    }
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 1);
    CHECK(snapshot != NULL);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(bytes != NULL && length > 100 && memcmp(bytes, "TOLLGATE", 8) == 0);

    CHECK(tollgate_engine_restore(config, bytes, length, 2, &back, &restored, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    CHECK(restored.principals == 1 && restored.layers >= 1 && restored.layers_left_out == 0);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(back, erin, 499, 2)) == TOLLGATE_KIND_KNOWN);
    tollgate_engine_free(back);

    back = NULL;
    CHECK(tollgate_engine_restore(config, bytes, length - 1, 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_DAMAGED);
    CHECK(back == NULL && strstr(error, "checksum") != NULL);
    CHECK(tollgate_engine_restore(config, NULL, 5, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(config, NULL, 0, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_DAMAGED);
    CHECK(tollgate_engine_restore(config, bytes, length, 2, NULL, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(NULL, bytes, length, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);

    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    CHECK(path != NULL);
    CHECK(tollgate_snapshot_write(snapshot, path, strlen(path), error, sizeof error) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_contains(back, erin, 0, 2));
    tollgate_engine_free(back);
    back = NULL;
    CHECK(remove(path) == 0);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_IO);
    CHECK(back == NULL && strncmp(error, path, strlen(path)) == 0);
    CHECK(tollgate_snapshot_write(snapshot, NAME("/nowhere/at/all"), error, sizeof error) == TOLLGATE_STATUS_IO);
    CHECK(strncmp(error, "/nowhere/at/all: ", 17) == 0);
    CHECK(tollgate_snapshot_write(NULL, NAME("x"), NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_snapshot_bytes(NULL, &length) == NULL && length == 0);
    CHECK(tollgate_snapshot_bytes(snapshot, NULL) == NULL);
    CHECK(tollgate_snapshot_new(NULL, 0) == NULL);
    tollgate_snapshot_free(snapshot);
    tollgate_snapshot_free(NULL);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    return 0;
}

/* The limiter is a setting of the whole engine. */
static int limiters(void) {
    char error[160] = "";
    tollgate_engine *engine = NULL;
    uint32_t frank = 0;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_limiter(config, 2, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "limiter = 2: must be 0 (token bucket) or 1 (windowed)") == 0);
    CHECK(tollgate_config_set_limiter(config, UINT32_MAX, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_config_set_limiter(NULL, 0, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_default_quota(config, 100, 1, NULL, 0) == TOLLGATE_STATUS_OK);
    const tollgate_limiter each[] = {TOLLGATE_LIMITER_TOKEN_BUCKET, TOLLGATE_LIMITER_WINDOWED};
    const int within_an_hour[] = {199, 100};
    for (int n = 0; n < 2; n++) {
        CHECK(tollgate_config_set_limiter(config, each[n], NULL, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_intern(engine, NAME("frank"), 0, &frank) == TOLLGATE_STATUS_OK);
        int admitted = 0;
        for (uint64_t second = 0; second < 3600; second++) {
            admitted += kind(tollgate_track(engine, frank, second, 1000 * second)) == TOLLGATE_KIND_ADMITTED;
        }
        /* At most one ID in a thousand is wrongly called known, and so not admitted. */
        CHECK(admitted <= within_an_hour[n] && admitted >= within_an_hour[n] - 3);
        tollgate_engine_free(engine);
    }
    tollgate_config_free(config);
    return 0;
}

static int rates(void) {
    char error[160] = "";
    tollgate_windowed_rate *rate = NULL;
    CHECK(tollgate_windowed_rate_new(3, 2, 1000, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "policy = 3: must be 0 (grid), 1 (overlap) or 2 (sliding)") == 0);
    CHECK(tollgate_windowed_rate_new(UINT32_MAX, 2, 1000, &rate, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_windowed_rate_new(0, 0, 1000, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "samples = 0: must be 1 to 1000") == 0);
    CHECK(tollgate_windowed_rate_new(0, 1001, 1000, &rate, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_windowed_rate_new(0, 2, 0, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "sample_ms = 0: must be 1 to 2592000000 (milliseconds)") == 0);
    CHECK(rate == NULL);
    CHECK(tollgate_windowed_rate_new(0, 2, 1000, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);

    /* The example of Kafka's pull request 12045, read at its last event with each policy. */
    static const uint64_t events[] = {0, 30, 995, 1020, 2010};
    static const double last[] = {2 / 1.01, 5 / 2.01, (3 * 0.99 + 2) / 2};
    static const uint64_t window[] = {1010, 2010, 2000};
    for (tollgate_policy policy = TOLLGATE_POLICY_GRID; policy <= TOLLGATE_POLICY_SLIDING; policy++) {
        CHECK(tollgate_windowed_rate_new(policy, 2, 1000, &rate, NULL, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_windowed_rate_per_second(rate, 0) == 0);
        for (int n = 0; n < 5; n++) {
            tollgate_windowed_rate_record(rate, 1, events[n]);
        }
        CHECK(fabs(tollgate_windowed_rate_per_second(rate, 2010) - last[policy]) < 1e-9);
        CHECK(tollgate_windowed_rate_window_ms(rate, 2010) == window[policy]);
        CHECK(tollgate_windowed_rate_throttle_ms(rate, 100, 2010) == 0);
        CHECK(tollgate_windowed_rate_throttle_ms(rate, 0, 2010) == UINT64_MAX);
        tollgate_windowed_rate_free(rate);
    }
    CHECK(tollgate_windowed_rate_new(TOLLGATE_POLICY_OVERLAP, 3, 1000, &rate, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_windowed_rate_record(rate, 200, 0);
    CHECK(tollgate_windowed_rate_per_second(rate, 0) == 100);
    CHECK(tollgate_windowed_rate_throttle_ms(rate, 50, 0) == 2000);
    tollgate_windowed_rate_free(rate);

    tollgate_windowed_rate_record(NULL, 1, 0);
    CHECK(isnan(tollgate_windowed_rate_per_second(NULL, 0)));
    CHECK(tollgate_windowed_rate_window_ms(NULL, 0) == 0);
    CHECK(tollgate_windowed_rate_throttle_ms(NULL, 1, 0) == 0);
    tollgate_windowed_rate_free(NULL);
    return 0;
}

static int buckets(void) {
    char error[160] = "";
    tollgate_token_bucket *bucket = NULL;
    CHECK(tollgate_token_bucket_new(0, 1, 0, &bucket, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "rate = 0: must be a finite number above 0 (tokens per second)") == 0);
    CHECK(tollgate_token_bucket_new(1, NAN, 0, &bucket, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "capacity = NaN: must be a finite number above 0 (tokens)") == 0);
    CHECK(bucket == NULL);
    CHECK(tollgate_token_bucket_new(1, 1, 0, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_token_bucket_new(5, 500, 7, &bucket, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == 500);
    CHECK(tollgate_token_bucket_charge(bucket, 560, 7) == 12000);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == -60);
    CHECK(tollgate_token_bucket_charge_strict(bucket, 1, 7) == 12000);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == -60);
    CHECK(tollgate_token_bucket_charge_strict(bucket, 10, 12007) == 0);
    CHECK(tollgate_token_bucket_tokens(bucket, 12007) == -10);
    tollgate_token_bucket_free(bucket);
    CHECK(tollgate_token_bucket_charge(NULL, 1, 0) == 0);
    CHECK(tollgate_token_bucket_charge_strict(NULL, 1, 0) == 0);
    CHECK(isnan(tollgate_token_bucket_tokens(NULL, 0)));
    tollgate_token_bucket_free(NULL);

    tollgate_gcra *gcra = NULL;
    CHECK(tollgate_gcra_new(INFINITY, 1, 0, &gcra, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "rate = inf: must be a finite number above 0 (tokens per hour)") == 0);
    CHECK(tollgate_gcra_new(1, -1, 0, &gcra, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "capacity = -1: must be a finite number above 0 (tokens)") == 0);
    CHECK(gcra == NULL);
    CHECK(tollgate_gcra_new(1, 1, 0, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_gcra_new(3600, 2, 0, &gcra, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_gcra_charge(gcra, 0) == 0);
    CHECK(tollgate_gcra_charge(gcra, 0) == 0);
    CHECK(tollgate_gcra_charge(gcra, 400) == 600);
    CHECK(fabs(tollgate_gcra_tokens(gcra, 400) - 0.4) < 1e-9);
    CHECK(tollgate_gcra_charge(gcra, 1000) == 0);
    tollgate_gcra_free(gcra);
    CHECK(tollgate_gcra_charge(NULL, 0) == 0);
    CHECK(isnan(tollgate_gcra_tokens(NULL, 0)));
    tollgate_gcra_free(NULL);
    return 0;
}

static int estimators(void) {
    char error[160] = "", json[80];
    size_t length = 0;
    tollgate_dispatch_estimator *estimator = NULL;
    CHECK(tollgate_dispatch_estimator_starting_at(true, 0.5, &estimator, error, sizeof error) ==
          TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "messages_per_entry = 0.5: must be a finite number from 1") == 0);
    CHECK(estimator == NULL);
    CHECK(tollgate_dispatch_estimator_starting_at(true, 1, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_dispatch_estimator_new(true, NULL) == TOLLGATE_STATUS_NULL_POINTER);

    CHECK(tollgate_dispatch_estimator_new(true, &estimator) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_dispatch_estimator_is_precise(estimator));
    CHECK(isnan(tollgate_dispatch_estimator_average(estimator)));
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, sizeof json, NULL) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMessagesPerEntry\":null,\"precise\":true}") == 0);
    tollgate_dispatch_estimator_record_push(estimator, 25, 2);
    CHECK(tollgate_dispatch_estimator_average(estimator) == 12.5);
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, 100, 500) == 8);
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, -43, 500) == 0);
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, sizeof json, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMessagesPerEntry\":12.5,\"precise\":true}") == 0 && length == strlen(json));
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, 8, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMe") == 0 && length == 43);
    CHECK(tollgate_dispatch_estimator_to_json(estimator, NULL, 0, NULL) == TOLLGATE_STATUS_OK);
    tollgate_dispatch_estimator_free(estimator);

    CHECK(tollgate_dispatch_estimator_starting_at(false, 1000, &estimator, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_dispatch_estimator_average(estimator) == 1000);
    CHECK(!tollgate_dispatch_estimator_is_precise(estimator));
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, 30, 500) == 30);
    tollgate_dispatch_estimator_free(estimator);

    tollgate_dispatch_estimator_record_push(NULL, 1, 1);
    CHECK(isnan(tollgate_dispatch_estimator_average(NULL)));
    CHECK(!tollgate_dispatch_estimator_is_precise(NULL));
    CHECK(tollgate_dispatch_estimator_entries_to_read(NULL, 1, 1) == 0);
    CHECK(tollgate_dispatch_estimator_to_json(NULL, json, sizeof json, &length) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(length == 43); /* outputs only on success */
    tollgate_dispatch_estimator_free(NULL);
    return 0;
}

static int nulls(tollgate_engine *engine) {
    uint32_t id = 77;
    tollgate_stats stats;
    CHECK(kind(tollgate_track(NULL, 1, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_touch(NULL, 1, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_remember(NULL, 1, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(!tollgate_contains(NULL, 1, 2, 3));
    CHECK(!tollgate_is_live(NULL, 1));
    CHECK(tollgate_sweep(NULL, 1) == 0);
    CHECK(tollgate_intern(NULL, NAME("x"), 0, &id) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, NULL, 3, 0, &id) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, NAME("x"), 0, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, "\xff", 1, 0, &id) == TOLLGATE_STATUS_NOT_UTF8);
    CHECK(id == 77); /* outputs only on success */
    CHECK(tollgate_intern(engine, NULL, 0, 0, &id) == TOLLGATE_STATUS_OK); /* the empty name */
    CHECK(tollgate_engine_new(NULL, &engine, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_quota(NULL, NAME("x"), 1, 1, 0, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_unlimited(NULL, NAME("x"), 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_quota(NULL, NAME("x"), 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_default_quota(NULL, 1, 1, 0, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_default_quota(NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_stats(NULL, 1, 0, &stats) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_stats(engine, id, 0, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_ignored_sources(engine, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_totals(engine, 0, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_layers(NULL, 4) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_default_quota(NULL, 1, 1, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_config_free(NULL);
    tollgate_engine_free(NULL);
    return 0;
}

/* First one call passes nanoseconds. Then the clock is a day ahead until it is corrected. */
static int wrong_times(void) {
    const uint64_t now = 1800000000000u, day = 24 * HOUR;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    uint32_t alice;
    tollgate_totals totals;
    CHECK(tollgate_intern(engine, NAME("alice"), now, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, now)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now * 1000000)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track(engine, alice, 2, now)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 2, now + day)) == TOLLGATE_KIND_ADMITTED);
    for (uint64_t minute = 0; minute < 10; minute++) {
        CHECK(kind(tollgate_track(engine, alice, 3, now + minute * 60000)) == TOLLGATE_KIND_THROTTLED);
    }
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_read_totals(engine, now + 1000 * day, &totals) == TOLLGATE_STATUS_OK);
    CHECK(totals.time_jumps == 2);
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR)) == TOLLGATE_KIND_KNOWN);
    tollgate_engine_free(engine);
    return 0;
}

/* A board without a battery starts in 1970. A minute after its clock is right, time goes on. */
static int a_late_clock(void) {
    const uint64_t now = 1800000000000u;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    uint32_t alice;
    CHECK(tollgate_intern(engine, NAME("alice"), 5000, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 5000)) == TOLLGATE_KIND_ADMITTED);
    for (uint64_t second = 0; second <= 60; second++) {
        CHECK(kind(tollgate_track(engine, alice, 2, now + 1000 * second)) == TOLLGATE_KIND_THROTTLED);
    }
    CHECK(kind(tollgate_track(engine, alice, 2, now + HOUR)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now + 2 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    tollgate_engine_free(engine);
    return 0;
}

/* Engines from this function answer alike, because they have the same seed. */
static tollgate_engine *twin(bool is_monotonic, double per_hour) {
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_seed(config, 42);
    tollgate_config_set_default_quota(config, per_hour, 1.0, NULL, 0);
    tollgate_config_set_monotonic_clock(config, is_monotonic);
    tollgate_engine_new(config, &engine, NULL, 0);
    tollgate_config_free(config);
    return engine;
}

/* Calls come with rising times, but a day late. Only an engine without the promise follows them. */
static int a_monotonic_clock(bool is_monotonic) {
    uint32_t alice;
    tollgate_engine *engine = twin(is_monotonic, 1.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 48 * HOUR, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 0, 48 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    int admitted = 0;
    for (uint64_t minute = 1; minute <= 180; minute++) {
        admitted += kind(tollgate_track(engine, alice, minute, 24 * HOUR + minute * 60000)) == TOLLGATE_KIND_ADMITTED;
    }
    CHECK((admitted == 0) == is_monotonic);
    CHECK(tollgate_config_set_monotonic_clock(NULL, is_monotonic) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_engine_free(engine);
    return 0;
}

/* The keys repeat within a call and between calls, and in the end the quota is used up. */
static int many_keys_are_answered_like_single_ones(bool has_source, bool in_place) {
    static const size_t counts[] = {0, 1, 63, 64, 65, 127, 128, 129, 1000};
    static uint64_t keys[1001], apart[1001], expected[1000];
    uint64_t *decisions = in_place ? keys : apart;
    int kinds[256] = {0};
    uint32_t of_single, of_many;
    tollgate_engine *single = twin(true, 300.0);
    tollgate_engine *many = twin(true, 300.0);
    CHECK(tollgate_intern(single, NAME("alice"), 0, &of_single) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(many, NAME("alice"), 0, &of_many) == TOLLGATE_STATUS_OK);
    for (size_t call = 0; call < sizeof counts / sizeof *counts; call++) {
        const size_t count = counts[call];
        const uint64_t now = 1000 * call, source = call % 2;
        for (size_t i = 0; i < count; i++) {
            keys[i] = (i * i + call) % 1499;
            expected[i] = has_source ? tollgate_track_from(single, of_single, source, keys[i], now)
                                     : tollgate_track(single, of_single, keys[i], now);
            kinds[kind(expected[i])]++;
        }
        decisions[count] = 77;
        tollgate_status status = has_source
                                     ? tollgate_track_many_from(many, of_many, source, keys, count, now, decisions)
                                     : tollgate_track_many(many, of_many, keys, count, now, decisions);
        CHECK(status == TOLLGATE_STATUS_OK);
        CHECK(memcmp(decisions, expected, count * sizeof *expected) == 0);
        CHECK(decisions[count] == 77);
    }
    CHECK(kinds[TOLLGATE_KIND_KNOWN] > 0 && kinds[TOLLGATE_KIND_ADMITTED] > 0 && kinds[TOLLGATE_KIND_THROTTLED] > 0);
    tollgate_engine_free(single);
    tollgate_engine_free(many);
    return 0;
}

static int many_keys_with_bad_arguments(void) {
    uint64_t keys[4] = {1, 2, 3, 4}, decisions[2] = {77, 77};
    uint32_t alice;
    tollgate_stats stats;
    tollgate_engine *engine = twin(true, 300.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_track_many(engine, alice, NULL, 0, 0, NULL) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_track_many(engine, alice, keys, (size_t)-1, 0, decisions) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(decisions[0] == 77);
    CHECK(tollgate_track_many(engine, alice, NULL, 1, 0, decisions) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(kind(decisions[0]) == TOLLGATE_KIND_FAULT && decisions[1] == 77);
    CHECK(tollgate_track_many_from(NULL, alice, 7, keys, 2, 0, decisions) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(kind(decisions[1]) == TOLLGATE_KIND_FAULT);
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, keys + 1) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_track_many(engine, alice, keys + 1, 2, 0, keys) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_read_stats(engine, alice, 0, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.admitted == 0);
    /* Arrays that only touch each other do not overlap. */
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, keys + 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    CHECK(tollgate_track_many(engine, alice, keys, 2, 3 * HOUR, decisions) == TOLLGATE_STATUS_OK);
    CHECK(kind(decisions[0]) == TOLLGATE_KIND_STALE && kind(decisions[1]) == TOLLGATE_KIND_STALE);
    tollgate_engine_free(engine);
    return 0;
}

static int many_keys(void) {
    return many_keys_are_answered_like_single_ones(false, false) ||
           many_keys_are_answered_like_single_ones(false, true) ||
           many_keys_are_answered_like_single_ones(true, false) ||
           many_keys_are_answered_like_single_ones(true, true) || many_keys_with_bad_arguments();
}

static int key_limits(void) {
    uint32_t alice;
    uint64_t limit = 77, wait_ms = 0;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_key_limit(config, 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 2, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 3, 0)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_wait_ms(engine, alice, 0, 0, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms > HOUR / 2);

    CHECK(tollgate_set_key_limit(engine, NAME("alice"), 0, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_OK && limit == 0);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_KNOWN);
    CHECK(tollgate_set_key_limit(engine, NAME("alice"), TOLLGATE_NO_KEY_LIMIT, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_OK && limit == UINT64_MAX);
    CHECK(kind(tollgate_track(engine, alice, 3, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_clear_key_limit(engine, NAME("alice"), 0) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 4, 0)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_set_default_key_limit(engine, 4, 0) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 4, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_OK && limit == 4);

    CHECK(tollgate_refusal(engine, alice, NULL, 5, 0) == TOLLGATE_REASON_KEY_LIMIT);
    CHECK(tollgate_refusal(engine, alice, &limit, 5, 0) == TOLLGATE_REASON_KEY_LIMIT);
    CHECK(tollgate_refusal(NULL, alice, NULL, 5, 0) == TOLLGATE_REASON_NONE && !tollgate_forget(NULL, alice, 4, 0));
    CHECK(tollgate_forget(engine, alice, 4, 0) && !tollgate_forget(engine, alice, 4, 0));
    CHECK(tollgate_refusal(engine, alice, NULL, 5, 0) == TOLLGATE_REASON_NONE);
    CHECK(tollgate_read_refused_for_memory(engine, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);

    CHECK(tollgate_set_key_limit(engine, NAME("\xff"), 1, 0) == TOLLGATE_STATUS_NOT_UTF8);
    CHECK(tollgate_set_key_limit(NULL, NAME("alice"), 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_key_limit(engine, NULL, 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_default_key_limit(NULL, 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_key_limit(engine, alice, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_STALE && limit == 4);
    tollgate_engine_free(engine);
    return 0;
}

static int keys_of_bytes(void) {
    size_t length = 0;
    tollgate_engine *engine = twin(true, 1.0);
    tollgate_engine *stranger = NULL, *again = NULL;
    tollgate_config *config = tollgate_config_new();
    const uint64_t key = tollgate_key_of(engine, NAME("a\0\xff"));
    CHECK(key != tollgate_key_of(engine, NAME("a\0\xfe")));
    CHECK(tollgate_key_of(engine, NULL, 0) == tollgate_key_of(engine, NAME("")));
    CHECK(tollgate_key_of(engine, NULL, 1) == 0 && tollgate_key_of(NULL, NAME("a")) == 0);
    CHECK(tollgate_key_of(engine, "a", (size_t)-1) == 0);
    CHECK(tollgate_engine_new(config, &stranger, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(key != tollgate_key_of(stranger, NAME("a\0\xff")));
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 0);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(tollgate_engine_restore(config, bytes, length, 0, &again, NULL, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(key == tollgate_key_of(again, NAME("a\0\xff")));
    tollgate_snapshot_free(snapshot);
    tollgate_config_free(config);
    tollgate_engine_free(again);
    tollgate_engine_free(stranger);
    tollgate_engine_free(engine);
    return 0;
}

/* Ten keys an hour: after the burst, one comes every six minutes. */
static int waits(void) {
    uint32_t alice;
    uint64_t wait_ms = 77;
    tollgate_engine *engine = twin(true, 10.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_wait_ms(engine, alice, 9, 0, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);
    CHECK(tollgate_wait_ms(engine, alice, 11, 0, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == HOUR / 5);
    for (uint64_t key = 0; key < 10; key++) {
        CHECK(kind(tollgate_track_from(engine, alice, 7, key, 0)) == TOLLGATE_KIND_ADMITTED);
    }
    CHECK(tollgate_wait_ms_from(engine, alice, 8, 0, 0, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);
    CHECK(tollgate_wait_ms_from(engine, alice, 7, 0, 0, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms > 0);
    CHECK(kind(tollgate_track_from(engine, alice, 7, 10, wait_ms / 2)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track_from(engine, alice, 7, 10, wait_ms)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_wait_ms(NULL, alice, 0, 0, &wait_ms) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_wait_ms_from(engine, alice, 7, 0, 0, NULL) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    CHECK(tollgate_wait_ms(engine, alice, 0, 3 * HOUR, &wait_ms) == TOLLGATE_STATUS_STALE);
    tollgate_engine_free(engine);
    return 0;
}

static int a_bloom_filter(void) {
    char error[160];
    tollgate_bloom_filter *filter = NULL;
    CHECK(tollgate_bloom_filter_new(0, HOUR, 0.001, &filter, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(filter == NULL && strcmp(error, "expected_keys = 0: must be 1 to 10000000000") == 0);
    CHECK(tollgate_bloom_filter_new(100, HOUR, 0.001, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_bloom_filter_new(100, HOUR, 1e-6, &filter, NULL, 0) == TOLLGATE_STATUS_OK);

    CHECK(tollgate_bloom_filter_insert(filter, tollgate_text("7")));
    CHECK(!tollgate_bloom_filter_insert(filter, tollgate_bytes("78", 1)));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_integer(7)));
    /* NULL is the empty string, and never an integer. */
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_bytes(NULL, 0)));
    CHECK(tollgate_bloom_filter_contains(filter, tollgate_text("")));
    CHECK(tollgate_bloom_filter_contains(filter, tollgate_text(NULL)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_integer(0)));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_bytes(NULL, 7)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_bytes(NULL, 7)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_bytes("7", SIZE_MAX)));
    tollgate_bloom_filter_free(filter);
    tollgate_bloom_filter_free(NULL);
    return 0;
}

static int many_keys_of_a_filter(void) {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER, range = TOLLGATE_STATUS_OUT_OF_RANGE;
    tollgate_key keys[300];
    bool answers[301] = {false};
    tollgate_bloom_filter *filter = NULL;
    CHECK(tollgate_bloom_filter_new(100000, HOUR, 1e-6, &filter, NULL, 0) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n < 300; n++) {
        keys[n] = n % 3 == 0 ? tollgate_text("again") : tollgate_integer(n);
    }
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 300, answers) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n <= 300; n++) {
        CHECK(answers[n] == (n == 0 || n % 3 != 0));
    }
    CHECK(tollgate_bloom_filter_insert_many(filter, NULL, 0, NULL) == TOLLGATE_STATUS_OK);

    keys[0] = tollgate_text("never inserted");
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 1, NULL) == null);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, SIZE_MAX / 4, answers) == range);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 2, (bool *)&keys[1]) == range);
    CHECK(tollgate_bloom_filter_contains_many(filter, NULL, 1, answers) == null && !answers[0]);
    CHECK(tollgate_bloom_filter_insert_many(NULL, keys, 1, answers) == null && answers[0]);
    keys[299] = tollgate_bytes(NULL, 1);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 300, answers) == null && answers[3]);
    CHECK(tollgate_bloom_filter_contains_many(filter, keys, 2, answers) == TOLLGATE_STATUS_OK);
    CHECK(!answers[0] && answers[1] && tollgate_bloom_filter_estimated_keys(filter) == 201);
    tollgate_bloom_filter_free(filter);
    return 0;
}

/* tests/c/small_stack.c has restores that succeed. */
static int failed_restores_of_a_filter(void) {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_bloom_filter *filter = NULL;
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, NULL, NULL, NULL, 1, &filter, NULL, 0) == null);
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, NULL, NULL, NULL, 0, NULL, NULL, 0) == null);
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, NULL, NULL, NULL, 0, &filter, NULL, 0) ==
          TOLLGATE_STATUS_DAMAGED);
    CHECK(tollgate_bloom_filter_restore_file(1, HOUR, 0.1, 0, NULL, NULL, NULL, 1, &filter, NULL, 0) == null);
    CHECK(filter == NULL && tollgate_bloom_filter_save(NULL, NULL, 0, NULL, 0) == null);
    CHECK(tollgate_bloom_filter_snapshot_new(NULL) == NULL && tollgate_bloom_filter_estimated_keys(NULL) == 0);
    return 0;
}

static void count_active_keys(void *count, const tollgate_key *tenant, const tollgate_tenant_usage *usage) {
    if (tenant != NULL && tenant->number == 5 && memcmp(tenant->bytes, "alice", 5) == 0) {
        *(uint64_t *)count += usage->active_keys;
    }
}

/* tests/cpp/simple.cpp has the limits, the clock and the files. */
static int a_key_limiter(void) {
    const tollgate_key alice = tollgate_text("alice"), invalid = tollgate_bytes(NULL, 1);
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_key_limiter *limiter = NULL;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_new(config, &limiter, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_max_tenants(config, 10) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_key_limit(NULL, 1) == null);
    CHECK(tollgate_key_limiter_config_set_clock(config, NULL, NULL) == null);
    CHECK(tollgate_key_limiter_new(NULL, &limiter, NULL, 0) == null);
    CHECK(tollgate_key_limiter_new(config, NULL, NULL, 0) == null);
    CHECK(tollgate_key_limiter_restore(NULL, NULL, 0, &limiter, NULL, 0) == null);
    CHECK(tollgate_key_limiter_restore(config, NULL, 1, &limiter, NULL, 0) == null);
    CHECK(tollgate_key_limiter_restore(config, NULL, 0, NULL, NULL, 0) == null);
    CHECK(tollgate_key_limiter_restore_file(config, NULL, 1, &limiter, NULL, 0) == null);
    CHECK(limiter == NULL);
    CHECK(tollgate_key_limiter_new(config, &limiter, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_key_limiter_config_free(config);

    tollgate_verdict verdict = tollgate_key_limiter_check(limiter, alice, tollgate_integer(1));
    CHECK(verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_ACTIVE && verdict.retry_after_ms == 0);
    verdict = tollgate_key_limiter_check(limiter, alice, tollgate_integer(2));
    CHECK(!verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT && verdict.retry_after_ms > 0);
    CHECK(tollgate_key_limiter_check(limiter, alice, invalid).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(tollgate_key_limiter_check(limiter, invalid, alice).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(!tollgate_key_limiter_forget(limiter, alice, invalid));
    CHECK(tollgate_key_limiter_set_key_limit(limiter, invalid, 1, NULL, 0) == null);
    CHECK(tollgate_key_limiter_clear_quota(NULL, alice) == null);
    CHECK(tollgate_key_limiter_set_quota(limiter, alice, NAN, 1, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 0);
    CHECK(tollgate_key_limiter_remaining(limiter, invalid) == TOLLGATE_NO_KEY_LIMIT);
    CHECK(tollgate_key_limiter_remaining(NULL, alice) == TOLLGATE_NO_KEY_LIMIT);

    bool is_new = true;
    uint64_t active_keys = 0;
    tollgate_tenant_usage usage;
    CHECK(tollgate_key_limiter_insert(limiter, alice, tollgate_integer(1), &is_new).allowed && !is_new);
    CHECK(tollgate_key_limiter_insert(NULL, alice, alice, &is_new).reason == TOLLGATE_VERDICT_REASON_FAULT && is_new);
    CHECK(!tollgate_key_limiter_insert(limiter, alice, alice, &is_new).allowed && !is_new);
    CHECK(tollgate_key_limiter_insert(limiter, alice, invalid, NULL).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(tollgate_key_limiter_read_usage(limiter, alice, &usage) == TOLLGATE_STATUS_OK);
    CHECK(usage.active_keys == 1 && usage.key_limit == 1 && usage.refusals == 2 && isnan(usage.per_hour));
    CHECK(tollgate_key_limiter_read_usage(limiter, invalid, &usage) == null);
    CHECK(tollgate_key_limiter_read_usage(limiter, alice, NULL) == null);
    CHECK(tollgate_key_limiter_for_each_tenant(limiter, count_active_keys, &active_keys) == TOLLGATE_STATUS_OK);
    CHECK(active_keys == 1 && tollgate_key_limiter_for_each_tenant(limiter, NULL, NULL) == null);
    CHECK(tollgate_key_limiter_for_each_tenant(NULL, count_active_keys, NULL) == null);
    CHECK(tollgate_key_limiter_save(limiter, NULL, 1, NULL, 0) == null);
    CHECK(tollgate_key_limiter_read_restored(limiter, NULL) == null);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_free(NULL);
    tollgate_key_limiter_config_free(NULL);
    return 0;
}

static int resets_and_defaults(void) {
    const tollgate_key alice = tollgate_text("alice"), key = tollgate_integer(1), invalid = tollgate_bytes(NULL, 1);
    const tollgate_status ok = TOLLGATE_STATUS_OK, null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_key_limiter *limiter = NULL, *again = NULL;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1) == ok);
    CHECK(tollgate_key_limiter_config_set_max_tenants(config, 10) == ok);
    CHECK(tollgate_key_limiter_new(config, &limiter, NULL, 0) == ok);
    const uint64_t when_empty = tollgate_key_limiter_memory_bytes(limiter);
    CHECK(tollgate_key_limiter_check(limiter, alice, key).allowed);
    CHECK(tollgate_key_limiter_reset(NULL, alice) == null && tollgate_key_limiter_reset(limiter, invalid) == null);
    CHECK(tollgate_key_limiter_is_active(limiter, alice, key) && !tollgate_key_limiter_is_active(NULL, alice, key));
    CHECK(!tollgate_key_limiter_is_active(limiter, alice, invalid));
    CHECK(tollgate_key_limiter_reset(limiter, alice) == ok && !tollgate_key_limiter_is_active(limiter, alice, key));
    CHECK(tollgate_key_limiter_memory_bytes(limiter) == when_empty);

    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    CHECK(path != NULL && tollgate_key_limiter_save(limiter, path, strlen(path), NULL, 0) == ok);
    CHECK(tollgate_key_limiter_restore_file(config, path, strlen(path), &again, NULL, 0) == ok);
    CHECK(!tollgate_key_limiter_is_active(again, alice, key) && remove(path) == 0);

    CHECK(tollgate_key_limiter_set_default_key_limit(limiter, 9) == ok);
    CHECK(tollgate_key_limiter_set_default_quota(limiter, 10, 0.5, NULL, 0) == ok);
    CHECK(tollgate_key_limiter_set_default_quota(limiter, NAN, 1, NULL, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 5);
    CHECK(tollgate_key_limiter_clear_default_quota(limiter) == ok);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 9);
    CHECK(tollgate_key_limiter_set_default_key_limit(NULL, 1) == null);
    CHECK(tollgate_key_limiter_set_default_quota(NULL, 1, 1, NULL, 0) == null);
    CHECK(tollgate_key_limiter_clear_default_quota(NULL) == null);
    tollgate_key_limiter_free(again);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
    return 0;
}

static int a_full_engine(void) {
    const tollgate_status full = TOLLGATE_STATUS_FULL;
    char error[160] = "";
    uint32_t alice = 0;
    uint64_t key = 0, refused = 0;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_max_principals(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_memory_bytes(config, 1 << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    /* This name takes nearly half of the memory, so that fewer keys fill the rest. */
    static char name[500000];
    memset(name, 'x', sizeof name);
    CHECK(tollgate_set_default_key_limit(engine, 100000, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_set_unlimited(engine, name, sizeof name, 0) == TOLLGATE_STATUS_OK);

    CHECK(tollgate_set_quota(engine, NAME("bob"), 1, 1, 0, error, sizeof error) == full && error[0] != 0);
    CHECK(tollgate_set_unlimited(engine, NAME("bob"), 0) == full);
    CHECK(tollgate_set_key_limit(engine, NAME("bob"), 1, 0) == full);
    while (kind(tollgate_track(engine, alice, key, 0)) == TOLLGATE_KIND_ADMITTED) {
        key++;
    }
    CHECK(tollgate_refusal(engine, alice, NULL, key, 0) == TOLLGATE_REASON_MEMORY);
    CHECK(tollgate_read_refused_for_memory(engine, &refused) == TOLLGATE_STATUS_OK && refused == 1);
    tollgate_engine_free(engine);
    return 0;
}

static int a_full_limiter(void) {
    uint64_t key = 0;
    tollgate_verdict verdict;
    tollgate_key_limiter *limiter = NULL;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1000000) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_new(config, &limiter, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_key_limiter_config_free(config);
    do {
        verdict = tollgate_key_limiter_check(limiter, tollgate_text("alice"), tollgate_integer(key++));
    } while (verdict.reason == TOLLGATE_VERDICT_REASON_ACTIVE);
    CHECK(!verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_MEMORY);
    tollgate_key_limiter_free(limiter);
    return 0;
}

int main(void) {
    tollgate_engine *engine = NULL, *other = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &other, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    int failed = versions() || settings() || sizes() || principals(other) || decisions(engine) || sources() ||
                 snapshots() || nulls(engine) || limiters() || wrong_times() || a_late_clock() ||
                 a_monotonic_clock(true) || a_monotonic_clock(false) || many_keys() || key_limits() ||
                 keys_of_bytes() || waits() || rates() || buckets() || estimators() || a_bloom_filter() ||
                 many_keys_of_a_filter() || failed_restores_of_a_filter() || a_key_limiter() || a_full_engine() ||
                 a_full_limiter() || resets_and_defaults();
    tollgate_engine_free(engine);
    tollgate_engine_free(other);
    if (failed) {
        return 1;
    }
    printf("smoke: %d checks\n", checks);
    return 0;
}
