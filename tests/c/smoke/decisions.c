/* An engine's decisions and limits. */
#include "check.h"

static int decisions(tollgate_engine *engine) {
    tollgate_principal *bob = nullptr, *again = nullptr;
    CHECK(tollgate_intern(engine, NAME("bob"), 1000, &bob) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("bob"), 1000, &again) == TOLLGATE_STATUS_OK);

    CHECK(kind(tollgate_touch(engine, bob, 7, 1000)) == TOLLGATE_KIND_NEW);
    CHECK(!tollgate_contains(engine, bob, 7, 1000));
    uint64_t first = tollgate_track(engine, bob, 7, 1000);
    CHECK(kind(first) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_decision_retry_after_ms(first) == 0);
    CHECK(kind(tollgate_track(engine, bob, 7, 1000)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_touch(engine, bob, 7, 1000)) == TOLLGATE_KIND_KNOWN);
    CHECK(tollgate_contains(engine, bob, 7, 1000));
    CHECK(tollgate_contains(engine, again, 7, 1000));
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
    CHECK(strstr(error, "= 0: must be ") != nullptr);
    CHECK(tollgate_set_quota(engine, NAME("bob"), 1.0, 0.0, 1000, error, sizeof error) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 8, 1000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, bob, 9, 1000)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_read_stats(engine, bob, 1000, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.quota_per_hour == 1.0);
    CHECK(stats.throttled == 1);
    CHECK(tollgate_set_unlimited(engine, NAME("bob"), 1000) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, bob, 9, 1000)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_set_default_quota(engine, 1.0, 0.0, 1000, nullptr, 0) == TOLLGATE_STATUS_OK);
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

    /* Idle for more than a window: swept, and the principal starts anew. */
    CHECK(tollgate_sweep(engine, 1000 + 3 * (uint64_t)HOUR) == 1);
    CHECK(tollgate_read_stats(engine, bob, 1000, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.admitted == 0 && stats.bytes == 0);
    CHECK(kind(tollgate_track(engine, bob, 7, 1000 + 3 * (uint64_t)HOUR)) == TOLLGATE_KIND_ADMITTED);
    tollgate_principal_free(again);
    tollgate_principal_free(bob);
    return 0;
}

/* Ten at once: one source takes them all, and the next still gets some. */
static int sources() {
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_quota(config, 10.0, 1.0, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    tollgate_principal *gina = nullptr;
    CHECK(tollgate_intern(engine, NAME("gina"), 0, &gina) == TOLLGATE_STATUS_OK);
    for (uint64_t pid = 0; pid < 20; pid++) {
        tollgate_kind expected = pid < 10 ? TOLLGATE_KIND_ADMITTED : TOLLGATE_KIND_THROTTLED;
        CHECK(kind(tollgate_track_from(engine, gina, UINT64_MAX, pid, 0)) == expected);
    }
    CHECK(kind(tollgate_track_from(engine, gina, 8, 0, 0)) == TOLLGATE_KIND_KNOWN);
    CHECK(kind(tollgate_track_from(engine, gina, 8, 20, 0)) == TOLLGATE_KIND_ADMITTED);

    tollgate_source listed[3] = {{0, 0}, {0, 0}, {0, 0}};
    size_t count = 77;
    CHECK(tollgate_list_sources(engine, gina, 0, nullptr, 0, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 1, &count) == TOLLGATE_STATUS_OK);
    CHECK(count == 2 && listed[0].source == UINT64_MAX && listed[1].new_pids == 0);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 3, &count) == TOLLGATE_STATUS_OK);
    CHECK(fabs(listed[0].new_pids - 10) < 1e-6);
    CHECK(listed[1].source == 8 && fabs(listed[1].new_pids - 1) < 1e-6);
    CHECK(count == 2 && listed[2].new_pids == 0);

    count = 77;
    CHECK(tollgate_list_sources(engine, nullptr, 0, listed, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_sources(nullptr, gina, 0, listed, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_sources(engine, gina, 0, nullptr, 3, &count) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_list_sources(engine, gina, 0, listed, 3, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(count == 77); /* outputs only on success */
    CHECK(kind(tollgate_track_from(engine, nullptr, 1, 2, 0)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_track_from(nullptr, gina, 1, 2, 0)) == TOLLGATE_KIND_FAULT);
    tollgate_principal_free(gina);
    tollgate_engine_free(engine);
    return 0;
}

static int nulls(tollgate_engine *engine) {
    tollgate_principal *id = nullptr;
    tollgate_stats stats;
    CHECK(tollgate_sweep(nullptr, 1) == 0);
    CHECK(tollgate_intern(nullptr, NAME("x"), 0, &id) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, nullptr, 3, 0, &id) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, NAME("x"), 0, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_intern(engine, "\xff", 1, 0, &id) == TOLLGATE_STATUS_NOT_UTF8);
    CHECK(id == nullptr); /* outputs only on success */
    CHECK(tollgate_intern(engine, nullptr, 0, 0, &id) == TOLLGATE_STATUS_OK); /* the empty name */
    CHECK(kind(tollgate_track(nullptr, id, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_track(engine, nullptr, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_touch(nullptr, id, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_touch(engine, nullptr, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_remember(nullptr, id, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(kind(tollgate_remember(engine, nullptr, 2, 3)) == TOLLGATE_KIND_FAULT);
    CHECK(!tollgate_contains(nullptr, id, 2, 3) && !tollgate_contains(engine, nullptr, 2, 3));
    CHECK(tollgate_forget(engine, nullptr, 2, 3).status == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_refusal(engine, nullptr, nullptr, 2, 3) == TOLLGATE_REASON_NONE);
    CHECK(tollgate_engine_new(nullptr, &engine, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_quota(nullptr, NAME("x"), 1, 1, 0, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_unlimited(nullptr, NAME("x"), 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_quota(nullptr, NAME("x"), 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_default_quota(nullptr, 1, 1, 0, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_default_quota(nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_stats(nullptr, id, 0, &stats) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_stats(engine, nullptr, 0, &stats) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_stats(engine, id, 0, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_ignored_sources(engine, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_totals(engine, 0, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_layers(nullptr, 4) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_default_quota(nullptr, 1, 1, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_config_free(nullptr);
    tollgate_principal_free(id);
    tollgate_principal_free(nullptr);
    tollgate_engine_free(nullptr);
    return 0;
}

static int key_limits() {
    tollgate_principal *alice = nullptr;
    uint64_t limit = 77, wait_ms = 0;
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_default_key_limit(config, 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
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
    CHECK(!tollgate_has_own_quota(nullptr, alice) && !tollgate_has_own_key_limit(engine, nullptr));
    CHECK(kind(tollgate_track(engine, alice, 3, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_has_place(engine, alice) && !tollgate_has_place(engine, nullptr));
    CHECK(tollgate_forget(engine, alice, 3, 0).status == TOLLGATE_STATUS_NO_KEY_LIMIT);
    CHECK(tollgate_clear_key_limit(engine, NAME("alice"), 0) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 4, 0)) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_set_default_key_limit(engine, 4, 0) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 4, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_OK && limit == 4);

    CHECK(tollgate_refusal(engine, alice, nullptr, 5, 0) == TOLLGATE_REASON_KEY_LIMIT);
    CHECK(tollgate_refusal(engine, alice, &limit, 5, 0) == TOLLGATE_REASON_KEY_LIMIT);
    CHECK(tollgate_refusal(nullptr, alice, nullptr, 5, 0) == TOLLGATE_REASON_NONE);
    CHECK(tollgate_forget(nullptr, alice, 4, 0).status == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_forget(engine, alice, 4, UINT64_MAX).status == TOLLGATE_STATUS_OUT_OF_RANGE);
    tollgate_removal removal = tollgate_forget(engine, alice, 4, 0);
    CHECK(removal.status == TOLLGATE_STATUS_OK && removal.is_removed);
    removal = tollgate_forget(engine, alice, 4, 0);
    CHECK(removal.status == TOLLGATE_STATUS_OK && !removal.is_removed);
    CHECK(tollgate_refusal(engine, alice, nullptr, 5, 0) == TOLLGATE_REASON_NONE);
    CHECK(tollgate_read_refused_for_memory(engine, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);

    CHECK(tollgate_set_key_limit(engine, NAME("\xff"), 1, 0) == TOLLGATE_STATUS_NOT_UTF8);
    CHECK(tollgate_set_key_limit(nullptr, NAME("alice"), 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_clear_key_limit(engine, nullptr, 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_set_default_key_limit(nullptr, 1, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_read_key_limit(engine, alice, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    limit = 77;
    CHECK(tollgate_read_key_limit(engine, alice, &limit) == TOLLGATE_STATUS_OK && limit == 4);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

static int keys_of_bytes() {
    size_t length = 0;
    tollgate_engine *engine = twin(true, 1.0);
    tollgate_engine *stranger = nullptr, *again = nullptr;
    tollgate_config *config = tollgate_config_new();
    const uint64_t key = tollgate_key_of(engine, NAME("a\0\xff"));
    CHECK(key != tollgate_key_of(engine, NAME("a\0\xfe")));
    CHECK(tollgate_key_of(engine, nullptr, 0) == tollgate_key_of(engine, NAME("")));
    CHECK(tollgate_key_of(engine, nullptr, 1) == 0 && tollgate_key_of(nullptr, NAME("a")) == 0);
    CHECK(tollgate_key_of(engine, "a", (size_t)-1) == 0);
    CHECK(tollgate_engine_new(config, &stranger, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(key != tollgate_key_of(stranger, NAME("a\0\xff")));
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 0);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(tollgate_engine_restore(config, bytes, length, 0, &again, nullptr, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(key == tollgate_key_of(again, NAME("a\0\xff")));
    tollgate_snapshot_free(snapshot);
    tollgate_config_free(config);
    tollgate_engine_free(again);
    tollgate_engine_free(stranger);
    tollgate_engine_free(engine);
    return 0;
}

/* Ten keys an hour: after the burst, one comes every six minutes. */
static int waits() {
    tollgate_principal *alice = nullptr;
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
    CHECK(tollgate_wait_ms(nullptr, alice, 0, 0, &wait_ms) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_wait_ms_from(engine, alice, 7, 0, 0, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    CHECK(tollgate_wait_ms(engine, alice, 0, 3 * HOUR, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

static int a_full_engine() {
    const tollgate_status full = TOLLGATE_STATUS_FULL;
    char error[160] = "";
    tollgate_principal *alice = nullptr;
    uint64_t key = 0, refused = 0;
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_max_principals(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_memory_bytes(config, 1 << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    /* This name takes nearly half of the memory, so that fewer keys fill the rest. */
    static char name[500000];
    memset(name, 'x', sizeof name);
    CHECK(tollgate_set_default_key_limit(engine, 100000, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, key++, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_set_unlimited(engine, name, sizeof name, 0) == TOLLGATE_STATUS_OK);

    CHECK(tollgate_set_quota(engine, NAME("bob"), 1, 1, 0, error, sizeof error) == full && error[0] != 0);
    CHECK(tollgate_set_unlimited(engine, NAME("bob"), 0) == full);
    CHECK(tollgate_set_key_limit(engine, NAME("bob"), 1, 0) == full);
    while (kind(tollgate_track(engine, alice, key, 0)) == TOLLGATE_KIND_ADMITTED) {
        key++;
    }
    CHECK(tollgate_refusal(engine, alice, nullptr, key, 0) == TOLLGATE_REASON_MEMORY);
    CHECK(tollgate_read_refused_for_memory(engine, &refused) == TOLLGATE_STATUS_OK && refused == 1);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

int test_decisions() {
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);
    int failed = decisions(engine) || sources() || nulls(engine) || key_limits() || keys_of_bytes() || waits() ||
                 a_full_engine();
    tollgate_engine_free(engine);
    return failed;
}
