/* An engine whose caller passes wrong or late times. */
#include "check.h"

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

int test_clocks(void) {
    return wrong_times() || a_late_clock() || a_monotonic_clock(true) || a_monotonic_clock(false);
}
