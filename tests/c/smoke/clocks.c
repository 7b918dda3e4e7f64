/* An engine whose caller passes wrong or late times. */
#include "check.h"

/* First one call passes nanoseconds, and one is years ahead. Then the clock is a day ahead until it
 * is corrected. */
static int wrong_times(void) {
    const uint64_t now = 1800000000000u, day = 24 * HOUR;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    tollgate_principal *alice = NULL;
    tollgate_totals totals;
    CHECK(tollgate_intern(engine, NAME("alice"), now, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, now)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now * 1000000)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 1, now + 1000 * day)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track(engine, alice, 2, now)) == TOLLGATE_KIND_THROTTLED);
    CHECK(kind(tollgate_track(engine, alice, 2, now + day)) == TOLLGATE_KIND_ADMITTED);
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

/* A board without a battery starts in 1970. A minute after its clock is right, time goes on. */
static int a_late_clock(void) {
    const uint64_t now = 1800000000000u;
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 1.0, 0.0, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    tollgate_principal *alice = NULL;
    CHECK(tollgate_intern(engine, NAME("alice"), 5000, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 5000)) == TOLLGATE_KIND_ADMITTED);
    for (uint64_t second = 0; second <= 60; second++) {
        CHECK(kind(tollgate_track(engine, alice, 2, now + 1000 * second)) == TOLLGATE_KIND_THROTTLED);
    }
    CHECK(kind(tollgate_track(engine, alice, 2, now + HOUR)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 1, now + 2 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

/* Calls come with rising times, but a day late. Only an engine without the promise follows them. */
static int a_monotonic_clock(bool is_monotonic) {
    tollgate_principal *alice = NULL;
    tollgate_engine *engine = twin(is_monotonic, 1.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 48 * HOUR, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 0, 48 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    int admitted = 0;
    for (uint64_t minute = 1; minute <= 180; minute++) {
        admitted += kind(tollgate_track(engine, alice, minute, 24 * HOUR + minute * 60000)) == TOLLGATE_KIND_ADMITTED;
    }
    CHECK((admitted == 0) == is_monotonic);
    CHECK(tollgate_config_set_monotonic_clock(NULL, is_monotonic) == TOLLGATE_STATUS_NULL_POINTER);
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
    tollgate_principal *alice = NULL;
    tollgate_engine *engine = twin(true, 2.0);
    CHECK(tollgate_intern(engine, NAME("alice"), bad, &alice) == out_of_range && alice == NULL);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_ADMITTED);

    CHECK(kind(tollgate_track(engine, alice, 2, bad)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_refusal(engine, alice, NULL, 2, bad) == TOLLGATE_REASON_TIME);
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

int test_clocks(void) {
    return a_time_out_of_range_is_an_error(TOLLGATE_MAX_TIME_MS + 1) || a_time_out_of_range_is_an_error((uint64_t)-5) ||
           wrong_times() || a_late_clock() || a_monotonic_clock(true) || a_monotonic_clock(false);
}
