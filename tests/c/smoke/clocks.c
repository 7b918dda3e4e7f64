/* Callers that pass wrong or late times, and the two kinds of clock. */
#include "check.h"

/* One call passes nanoseconds. One is years ahead, which counts as a pause. Then the clock is right
 * again, and the engine follows it. */
static int wrong_times() {
    const uint64_t now = 1800000000000u, day = 24 * HOUR;
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    tollgate_principal *alice = nullptr;
    tollgate_totals totals;
    CHECK(tollgate_intern(engine, NAME("alice"), now, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, now)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now * 1000000)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 1, now)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track(engine, alice, 2, now)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 2, now + 1000 * day)) == TOLLGATE_KIND_ADMITTED);
    for (uint64_t minute = 0; minute < 10; minute++) {
        CHECK(kind(tollgate_track(engine, alice, 3, now + minute * 60000)) == TOLLGATE_KIND_THROTTLED);
    }
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_read_totals(engine, now + 1000 * day, &totals) == TOLLGATE_STATUS_OK);
    CHECK(totals.time_jumps == 3);
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR)) == TOLLGATE_KIND_KNOWN);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

/* A board without a battery starts in 1970. The step to the right date counts as a pause. */
static int a_late_clock() {
    const uint64_t now = 1800000000000u;
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    tollgate_principal *alice = nullptr;
    CHECK(tollgate_intern(engine, NAME("alice"), 5000, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 5000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 2, now)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR - 1)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 3, now + HOUR)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now + 2 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

/* Calls come with rising times, but a day late. Only an engine without the promise follows them. */
static int a_monotonic_clock(bool is_monotonic) {
    tollgate_principal *alice = nullptr;
    tollgate_engine *engine = twin(is_monotonic, 1.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 48 * HOUR, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 0, 48 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    int admitted = 0;
    for (uint64_t minute = 1; minute <= 180; minute++) {
        admitted += kind(tollgate_track(engine, alice, minute, 24 * HOUR + minute * 60000)) == TOLLGATE_KIND_ADMITTED;
    }
    CHECK((admitted == 0) == is_monotonic);
    CHECK(tollgate_config_set_monotonic_clock(nullptr, is_monotonic) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

static int a_time_out_of_range_is_an_error(uint64_t bad) {
    const tollgate_status out_of_range = TOLLGATE_STATUS_OUT_OF_RANGE;
    char error[160] = "";
    uint64_t keys[2] = {1, 2}, wait_ms;
    tollgate_stats stats;
    tollgate_totals totals;
    tollgate_principal *alice = nullptr;
    tollgate_engine *engine = twin(true, 2.0);
    CHECK(tollgate_intern(engine, NAME("alice"), bad, &alice) == out_of_range && alice == nullptr);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_ADMITTED);

    CHECK(kind(tollgate_track(engine, alice, 2, bad)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_refusal(engine, alice, nullptr, 2, bad) == TOLLGATE_REASON_TIME);
    CHECK(!tollgate_contains(engine, alice, 1, bad));
    CHECK(kind(tollgate_touch(engine, alice, 1, bad)) == TOLLGATE_KIND_NEW);
    CHECK(kind(tollgate_remember(engine, alice, 2, bad)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_track_many(engine, alice, keys, 2, bad, keys) == TOLLGATE_STATUS_OK);
    CHECK(kind(keys[0]) == TOLLGATE_KIND_THROTTLED && kind(keys[1]) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_read_stats(engine, alice, bad, &stats) == out_of_range);
    CHECK(tollgate_read_totals(engine, bad, &totals) == out_of_range);
    CHECK(tollgate_wait_ms(engine, alice, 0, bad, &wait_ms) == out_of_range);
    CHECK(tollgate_set_unlimited(engine, NAME("alice"), bad) == out_of_range);
    CHECK(tollgate_set_quota(engine, NAME("alice"), 9, 1, bad, error, sizeof error) == out_of_range);
    CHECK(strncmp(error, "now_ms = ", 9) == 0);
    error[0] = 0;
    CHECK(tollgate_set_default_quota(engine, 9, 1, bad, error, sizeof error) == out_of_range);
    CHECK(strncmp(error, "now_ms = ", 9) == 0);

    /* None of those calls has changed the keys, the tokens or the quota. */
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track(engine, alice, 2, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 3, 0)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_read_stats(engine, alice, TOLLGATE_MAX_TIME_MS, &stats) == TOLLGATE_STATUS_OK);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

static uint64_t read_clock(void *now) {
    return *(uint64_t *)now;
}

/* Each object begins at a time, and its clock is then set back by a day. Only with a real clock
 * does time go on. */
static int the_kind_arrives(tollgate_clock_kind clock_kind) {
    const tollgate_status ok = TOLLGATE_STATUS_OK;
    const tollgate_key key = tollgate_integer(1);
    const bool is_real = clock_kind == TOLLGATE_CLOCK_KIND_REAL;
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    uint64_t now = 48 * HOUR;
    size_t length = 0;
    tollgate_engine *engine = nullptr;
    tollgate_principal *alice = nullptr;
    tollgate_key_limiter *limiters[2] = {nullptr};
    tollgate_bloom_filter *filters[3] = {nullptr};
    tollgate_gcra *gcra = nullptr;
    tollgate_token_bucket *bucket = nullptr;
    tollgate_windowed_rate *rate = nullptr;

    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_clock_kind(config, clock_kind, nullptr, 0) == ok);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == ok);
    CHECK(tollgate_intern(engine, NAME("alice"), now, &alice) == ok);
    CHECK(kind(tollgate_track(engine, alice, 1, now)) == TOLLGATE_KIND_ADMITTED);

    tollgate_key_limiter_config *limits = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(limits, 1) == ok);
    CHECK(tollgate_key_limiter_config_set_max_tenants(limits, 1) == ok);
    CHECK(tollgate_key_limiter_config_set_clock_kind(limits, clock_kind, nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_config_set_clock(limits, read_clock, &now) == ok);
    CHECK(tollgate_key_limiter_new(limits, &limiters[0], nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_check(limiters[0], key, key).allowed);
    CHECK(tollgate_key_limiter_save(limiters[0], path, strlen(path), nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_restore_file(limits, path, strlen(path), &limiters[1], nullptr, 0) == ok);

    CHECK(tollgate_bloom_filter_new_with_clock_kind(100, HOUR, 1e-6, 0, read_clock, &now, clock_kind, &filters[0],
                                                    nullptr, 0) == ok);
    CHECK(tollgate_bloom_filter_insert(filters[0], key));
    tollgate_snapshot *snapshot = tollgate_bloom_filter_snapshot_new(filters[0]);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(tollgate_snapshot_write(snapshot, path, strlen(path), nullptr, 0) == ok);
    CHECK(tollgate_bloom_filter_restore_with_clock_kind(100, HOUR, 1e-6, 0, read_clock, &now, clock_kind, bytes, length,
                                                        &filters[1], nullptr, 0) == ok);
    CHECK(tollgate_bloom_filter_restore_file_with_clock_kind(100, HOUR, 1e-6, 0, read_clock, &now, clock_kind, path,
                                                             strlen(path), &filters[2], nullptr, 0) == ok);

    CHECK(tollgate_gcra_new_with_clock_kind(1, 1, now, clock_kind, &gcra, nullptr, 0) == ok);
    CHECK(tollgate_token_bucket_new_with_clock_kind(1, 1, now, clock_kind, &bucket, nullptr, 0) == ok);
    CHECK(tollgate_windowed_rate_new_with_clock_kind(TOLLGATE_POLICY_SLIDING, 2, 1000, clock_kind, &rate, nullptr, 0) ==
          ok);
    CHECK(tollgate_gcra_charge(gcra, now) == 0 && tollgate_token_bucket_charge(bucket, 1, now) == 0);
    tollgate_windowed_rate_record(rate, 100, now);

    int refills = 0;
    for (now = 24 * HOUR; now < 27 * HOUR; now += 60000) {
        tollgate_sweep(engine, now);
        tollgate_key_limiter_tenants(limiters[0]);
        tollgate_key_limiter_tenants(limiters[1]);
        for (int n = 0; n < 3; n++) {
            tollgate_bloom_filter_insert(filters[n], tollgate_integer(2));
        }
        refills += tollgate_gcra_charge(gcra, now) == 0;
        tollgate_token_bucket_charge(bucket, 0, now);
        tollgate_windowed_rate_record(rate, 0, now);
    }
    CHECK(tollgate_contains(engine, alice, 1, now) != is_real);
    for (int n = 0; n < 2; n++) {
        CHECK(tollgate_key_limiter_is_active(limiters[n], key, key) != is_real);
        tollgate_key_limiter_free(limiters[n]);
    }
    for (int n = 0; n < 3; n++) {
        CHECK(tollgate_bloom_filter_contains(filters[n], key) != is_real);
        tollgate_bloom_filter_free(filters[n]);
    }
    CHECK((refills > 0) == is_real && (tollgate_token_bucket_tokens(bucket, now) > 0) == is_real);
    CHECK((tollgate_windowed_rate_per_second(rate, now) > 0) != is_real && remove(path) == 0);
    tollgate_windowed_rate_free(rate);
    tollgate_token_bucket_free(bucket);
    tollgate_gcra_free(gcra);
    tollgate_snapshot_free(snapshot);
    tollgate_key_limiter_config_free(limits);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    return 0;
}

static int there_is_no_third_kind() {
    const tollgate_status range = TOLLGATE_STATUS_OUT_OF_RANGE;
    char error[160] = "";
    tollgate_gcra *gcra = nullptr;
    tollgate_bloom_filter *filter = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_clock_kind(config, 2, error, sizeof error) == range);
    CHECK(strcmp(error, "clock_kind = 2: must be 0 (real) or 1 (event time)") == 0);
    CHECK(tollgate_key_limiter_config_set_clock_kind(nullptr, 0, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_gcra_new_with_clock_kind(1, 1, 0, 2, &gcra, nullptr, 0) == range);
    CHECK(tollgate_bloom_filter_restore_with_clock_kind(1, HOUR, 0.1, 0, nullptr, nullptr, 2, nullptr, 0, &filter,
          nullptr, 0) == range);
    CHECK(gcra == nullptr && filter == nullptr);
    tollgate_config_free(config);
    return 0;
}

/* A real clock shows a date 300 days ahead for one call. Each minute brings a key, under a quota of
 * 100 an hour. The service restarts after a day. */
static int one_reading_does_not_lock_a_limiter() {
    const tollgate_status ok = TOLLGATE_STATUS_OK;
    const uint64_t start = 1800000000000u, minutes_a_day = 1440;
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    uint64_t now = start;
    tollgate_key_limiter *limiter = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_quota(config, 100, 1, nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_config_set_max_tenants(config, 10) == ok);
    CHECK(tollgate_key_limiter_config_set_clock(config, read_clock, &now) == ok);
    CHECK(tollgate_key_limiter_config_set_clock_kind(config, TOLLGATE_CLOCK_KIND_REAL, nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_check(limiter, tollgate_text("other"), tollgate_integer(0)).allowed);
    now = start + 300 * minutes_a_day * 60000;
    CHECK(tollgate_key_limiter_check(limiter, tollgate_text("other"), tollgate_integer(0)).allowed);
    int refused = 0;
    for (uint64_t minute = 0; minute < 2 * minutes_a_day; minute++) {
        now = start + minute * 60000;
        if (minute == minutes_a_day) {
            CHECK(tollgate_key_limiter_save(limiter, path, strlen(path), nullptr, 0) == ok);
            tollgate_key_limiter_free(limiter);
            CHECK(tollgate_key_limiter_restore_file(config, path, strlen(path), &limiter, nullptr, 0) == ok);
        }
        refused += !tollgate_key_limiter_check(limiter, tollgate_text("acme"), tollgate_integer(minute)).allowed;
    }
    CHECK(refused == 0 && remove(path) == 0);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
    return 0;
}

static int a_key_from_before_the_first_time_stays_for_a_window() {
    const uint64_t first = 1800000000000u;
    uint64_t now = UINT64_MAX;
    tollgate_bloom_filter *filter = nullptr;
    CHECK(tollgate_bloom_filter_new_with(100, HOUR, 1e-6, 0, read_clock, &now, &filter, nullptr,
        0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_integer(1)));
    now = first;
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_integer(2)));
    now = first + HOUR;
    CHECK(tollgate_bloom_filter_contains(filter, tollgate_integer(1)));
    now = first + 2 * HOUR;
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_integer(1)));
    tollgate_bloom_filter_free(filter);
    return 0;
}

int test_clocks() {
    return a_time_out_of_range_is_an_error(TOLLGATE_MAX_TIME_MS + 1) || a_time_out_of_range_is_an_error((uint64_t)-5) ||
           wrong_times() || a_late_clock() || a_monotonic_clock(true) || a_monotonic_clock(false) ||
           the_kind_arrives(TOLLGATE_CLOCK_KIND_REAL) || the_kind_arrives(TOLLGATE_CLOCK_KIND_EVENT_TIME) ||
           there_is_no_third_kind() || one_reading_does_not_lock_a_limiter() ||
           a_key_from_before_the_first_time_stays_for_a_window();
}
