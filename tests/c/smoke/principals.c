/* A principal stands for its name, whatever happens to its place in an engine. */
#include "check.h"

static tollgate_principal *tenant(const tollgate_engine *engine, unsigned number) {
    char name[32];
    tollgate_principal *principal = nullptr;
    snprintf(name, sizeof name, "tenant-%u", number);
    tollgate_intern(engine, name, strlen(name), 0, &principal);
    return principal;
}

static bool is_named(const tollgate_principal *principal, const char *expected) {
    char name[32];
    return tollgate_principal_name(principal, name, sizeof name, nullptr) == TOLLGATE_STATUS_OK &&
           strcmp(name, expected) == 0;
}

static int principals_are_listed_and_named() {
    const char *const long_name = "dave, with a long name";
    tollgate_principal *listed[3] = {nullptr, nullptr, nullptr}, *carol = nullptr, *dave = nullptr;
    size_t count = 77, length = 0;
    char name[8];
    tollgate_engine *engine = twin(true, 2.0);
    CHECK(tollgate_list_principals(engine, nullptr, 0, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 0);
    CHECK(tollgate_intern(engine, NAME("carol"), 0, &carol) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, long_name, strlen(long_name), 0, &dave) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, carol, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_remember(engine, dave, 1, 0)) == TOLLGATE_KIND_KNOWN);
    /* If they don't all fit, the caller gets none, and so has none to free. */
    CHECK(tollgate_list_principals(engine, listed, 1, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && listed[0] == nullptr && listed[1] == nullptr);
    CHECK(tollgate_list_principals(engine, listed, 3, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && listed[2] == nullptr);
    CHECK((is_named(listed[0], "carol") && is_named(listed[1], long_name)) ||
          (is_named(listed[0], long_name) && is_named(listed[1], "carol")));
    CHECK(tollgate_principal_name(carol, name, sizeof name, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(name, "carol") == 0 && length == 5);
    CHECK(tollgate_principal_name(dave, name, sizeof name, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(name, "dave, w") == 0 && length == 22);
    CHECK(tollgate_principal_name(dave, nullptr, 0, nullptr) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_principal_name(nullptr, name, sizeof name, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(engine, nullptr, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(engine, listed, 3, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_principals(nullptr, listed, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_principal_free(listed[0]);
    tollgate_principal_free(listed[1]);
    tollgate_principal_free(carol);
    tollgate_principal_free(dave);
    tollgate_engine_free(engine);
    return 0;
}

static int a_kept_principal_comes_back_and_is_still_limited() {
    tollgate_engine *engine = twin(true, 2.0);
    tollgate_principal *kept = tenant(engine, 0);
    for (uint64_t now = 0; now <= 6 * HOUR; now += 3 * HOUR) {
        for (uint64_t key = 0; key < 10; key++) {
            tollgate_kind expected = key < 2 ? TOLLGATE_KIND_ADMITTED : TOLLGATE_KIND_THROTTLED;
            CHECK(kind(tollgate_track(engine, kept, key, now)) == expected);
        }
        CHECK(tollgate_sweep(engine, now + 3 * HOUR) == 1);
    }
    tollgate_principal_free(kept);
    tollgate_engine_free(engine);
    return 0;
}

static int reading_creates_nothing() {
    tollgate_stats stats;
    tollgate_totals totals;
    uint64_t number = 77;
    size_t count = 77;
    tollgate_engine *engine = twin(true, 2.0);
    tollgate_principal *unused = tenant(engine, 0);
    CHECK(tollgate_read_stats(engine, unused, 0, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.bytes == 0 && stats.admitted == 0 && stats.quota_per_hour == 2.0 && stats.tokens == 2.0);
    CHECK(tollgate_wait_ms(engine, unused, 0, 0, &number) == TOLLGATE_STATUS_OK && number == 0);
    CHECK(tollgate_list_sources(engine, unused, 0, nullptr, 0, &count) == TOLLGATE_STATUS_OK && count == 0);
    CHECK(kind(tollgate_touch(engine, unused, 1, 0)) == TOLLGATE_KIND_NEW && !tollgate_contains(engine, unused, 1, 0));
    CHECK(tollgate_read_totals(engine, 0, &totals) == TOLLGATE_STATUS_OK && totals.principals == 0);
    tollgate_principal_free(unused);
    tollgate_engine_free(engine);
    return 0;
}

static int a_principal_outlives_its_engine() {
    tollgate_engine *engine = twin(true, 2.0);
    tollgate_principal *first = tenant(engine, 0);
    CHECK(kind(tollgate_track(engine, first, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    /* This one shares its name with the engine. */
    tollgate_principal *second = tenant(engine, 0);
    tollgate_engine_free(engine);
    CHECK(is_named(first, "tenant-0") && is_named(second, "tenant-0"));

    /* In the next engine, another tenant takes the first place. */
    engine = twin(true, 2.0);
    tollgate_principal *other = tenant(engine, 1);
    CHECK(kind(tollgate_track(engine, other, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, first, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, second, 1, 0)) == TOLLGATE_KIND_KNOWN);
    tollgate_engine_free(engine);
    tollgate_principal_free(first);
    tollgate_principal_free(second);
    tollgate_principal_free(other);
    return 0;
}

/* A service keeps its principals, and restores its engine to raise max_principals. Each tenant's
 * only key is its number. The first tenant was dropped, so the others move to new places. */
static int old_principals_keep_their_tenants_in_a_restored_engine() {
    constexpr int TENANTS = 1000;
    static tollgate_principal *kept[TENANTS];
    tollgate_engine *old = nullptr, *restored = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &old, nullptr, 0) == TOLLGATE_STATUS_OK);
    for (unsigned n = 0; n < TENANTS; n++) {
        kept[n] = tenant(old, n);
        tollgate_track(old, kept[n], n, 0);
    }
    const uint64_t now = 3 * HOUR / 2;
    for (uint64_t then = HOUR / 2; then <= now; then += HOUR / 2) {
        for (unsigned n = 1; n < TENANTS; n++) {
            tollgate_track(old, kept[n], n, then);
        }
    }
    CHECK(tollgate_sweep(old, now) == 1);

    size_t length = 0;
    tollgate_snapshot *snapshot = tollgate_snapshot_new(old, now);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(tollgate_config_set_max_principals(config, 15000) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_restore(config, bytes, length, now, &restored, nullptr, nullptr, 0) == TOLLGATE_STATUS_OK);
    unsigned right = 0;
    for (unsigned n = 0; n < TENANTS; n++) {
        char name[32];
        snprintf(name, sizeof name, "tenant-%u", n);
        tollgate_kind expected = n == 0 ? TOLLGATE_KIND_ADMITTED : TOLLGATE_KIND_KNOWN;
        right += kind(tollgate_track(restored, kept[n], n, now)) == expected && is_named(kept[n], name);
        tollgate_principal_free(kept[n]);
    }
    CHECK(right == TENANTS);
    tollgate_snapshot_free(snapshot);
    tollgate_config_free(config);
    tollgate_engine_free(restored);
    tollgate_engine_free(old);
    return 0;
}

/* More tenants than the default max_principals each bring the same session. */
static int tenants_without_room_share_no_keys() {
    constexpr int ROOM = 10000;
    constexpr int TENANTS = 10100;
    constexpr int SESSION = 7;
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_key_limit(config, 3) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    unsigned right = 0;
    for (unsigned n = 0; n < TENANTS; n++) {
        tollgate_principal *principal = tenant(engine, n);
        tollgate_kind expected = n < ROOM ? TOLLGATE_KIND_ADMITTED : TOLLGATE_KIND_THROTTLED;
        right += kind(tollgate_track(engine, principal, SESSION, 0)) == expected;
        tollgate_principal_free(principal);
    }
    CHECK(right == TENANTS);

    tollgate_principal *placed = tenant(engine, ROOM - 1), *refused = tenant(engine, TENANTS - 1);
    CHECK(tollgate_refusal(engine, refused, nullptr, SESSION, 0) == TOLLGATE_REASON_OVERFLOW);
    CHECK(kind(tollgate_remember(engine, refused, SESSION, 0)) == TOLLGATE_KIND_THROTTLED);
    CHECK(!tollgate_contains(engine, refused, SESSION, 0) && !tollgate_forget(engine, refused, SESSION, 0).is_removed);
    CHECK(tollgate_contains(engine, placed, SESSION, 0));
    /* The full table drops its idle principals, although nobody sweeps. */
    CHECK(kind(tollgate_track(engine, refused, SESSION, 3 * HOUR)) == TOLLGATE_KIND_ADMITTED);
    tollgate_principal_free(placed);
    tollgate_principal_free(refused);
    tollgate_engine_free(engine);
    return 0;
}

int test_principals() {
    return principals_are_listed_and_named() || a_kept_principal_comes_back_and_is_still_limited() ||
           reading_creates_nothing() || a_principal_outlives_its_engine() ||
           old_principals_keep_their_tenants_in_a_restored_engine() || tenants_without_room_share_no_keys();
}
