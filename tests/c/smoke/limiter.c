/* The key limiter. */
#include "check.h"

static void count_active_keys(void *count, const tollgate_key *tenant, const tollgate_tenant_usage *usage) {
    if (tenant != nullptr && tenant->number == 5 && memcmp(tenant->bytes, "alice", 5) == 0) {
        *(uint64_t *)count += usage->active_keys;
    }
}

/* tests/cpp/simple.cpp has the limits, the clock and the files. */
static int a_key_limiter() {
    const tollgate_key alice = tollgate_text("alice"), invalid = tollgate_bytes(nullptr, 1);
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_key_limiter *limiter = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_max_tenants(config, 10) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_key_limit(nullptr, 1) == null);
    CHECK(tollgate_key_limiter_config_set_clock(config, nullptr, nullptr) == null);
    CHECK(tollgate_key_limiter_new(nullptr, &limiter, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_new(config, nullptr, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_restore(nullptr, nullptr, 0, &limiter, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_restore(config, nullptr, 1, &limiter, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_restore(config, nullptr, 0, nullptr, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_restore_file(config, nullptr, 1, &limiter, nullptr, 0) == null);
    CHECK(limiter == nullptr);
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_key_limiter_config_free(config);

    tollgate_verdict verdict = tollgate_key_limiter_check(limiter, alice, tollgate_integer(1));
    CHECK(verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_ACTIVE && verdict.retry_after_ms == 0);
    verdict = tollgate_key_limiter_check(limiter, alice, tollgate_integer(2));
    CHECK(!verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT && verdict.retry_after_ms > 0);
    CHECK(tollgate_key_limiter_check(limiter, alice, invalid).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(tollgate_key_limiter_check(limiter, invalid, alice).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(!tollgate_key_limiter_forget(limiter, alice, invalid));
    CHECK(tollgate_key_limiter_set_key_limit(limiter, invalid, 1, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_clear_quota(nullptr, alice) == null);
    CHECK(tollgate_key_limiter_set_quota(limiter, alice, NAN, 1, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 0);
    CHECK(tollgate_key_limiter_remaining(limiter, invalid) == TOLLGATE_NO_KEY_LIMIT);
    CHECK(tollgate_key_limiter_remaining(nullptr, alice) == TOLLGATE_NO_KEY_LIMIT);

    uint64_t active_keys = 0;
    tollgate_tenant_usage usage;
    tollgate_insertion insertion = tollgate_key_limiter_insert(limiter, alice, tollgate_integer(1));
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_REPEAT && insertion.reason == TOLLGATE_VERDICT_REASON_ACTIVE);
    insertion = tollgate_key_limiter_insert(nullptr, alice, alice);
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_NEW && insertion.reason == TOLLGATE_VERDICT_REASON_FAULT);
    insertion = tollgate_key_limiter_insert(limiter, alice, alice);
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_REFUSED && insertion.reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT);
    CHECK(insertion.retry_after_ms > 0);
    CHECK(tollgate_key_limiter_insert(limiter, alice, invalid).reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(tollgate_key_limiter_read_usage(limiter, alice, &usage) == TOLLGATE_STATUS_OK);
    CHECK(usage.active_keys == 1 && usage.key_limit == 1 && usage.refusals == 2 && isnan(usage.per_hour));
    CHECK(tollgate_key_limiter_read_usage(limiter, invalid, &usage) == null);
    CHECK(tollgate_key_limiter_read_usage(limiter, alice, nullptr) == null);
    CHECK(tollgate_key_limiter_for_each_tenant(limiter, count_active_keys, &active_keys) == TOLLGATE_STATUS_OK);
    CHECK(active_keys == 1 && tollgate_key_limiter_for_each_tenant(limiter, nullptr, nullptr) == null);
    CHECK(tollgate_key_limiter_for_each_tenant(nullptr, count_active_keys, nullptr) == null);
    CHECK(tollgate_key_limiter_save(limiter, nullptr, 1, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_read_restored(limiter, nullptr) == null);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_free(nullptr);
    tollgate_key_limiter_config_free(nullptr);
    return 0;
}

static int resets_and_defaults() {
    const tollgate_key alice = tollgate_text("alice"), key = tollgate_integer(1), invalid = tollgate_bytes(nullptr, 1);
    const tollgate_status ok = TOLLGATE_STATUS_OK, null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_key_limiter *limiter = nullptr, *again = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1) == ok);
    CHECK(tollgate_key_limiter_config_set_max_tenants(config, 10) == ok);
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == ok);
    const uint64_t when_empty = tollgate_key_limiter_memory_bytes(limiter);
    CHECK(tollgate_key_limiter_check(limiter, alice, key).allowed);
    CHECK(tollgate_key_limiter_reset(nullptr, alice) == null && tollgate_key_limiter_reset(limiter, invalid) == null);
    CHECK(tollgate_key_limiter_is_active(limiter, alice, key) && !tollgate_key_limiter_is_active(nullptr, alice, key));
    CHECK(!tollgate_key_limiter_is_active(limiter, alice, invalid));
    CHECK(tollgate_key_limiter_reset(limiter, alice) == ok && !tollgate_key_limiter_is_active(limiter, alice, key));
    CHECK(tollgate_key_limiter_memory_bytes(limiter) == when_empty);

    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    CHECK(path != nullptr && tollgate_key_limiter_save(limiter, path, strlen(path), nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_restore_file(config, path, strlen(path), &again, nullptr, 0) == ok);
    CHECK(!tollgate_key_limiter_is_active(again, alice, key) && remove(path) == 0);

    CHECK(tollgate_key_limiter_set_default_key_limit(limiter, 9) == ok);
    CHECK(tollgate_key_limiter_set_default_quota(limiter, 10, 0.5, nullptr, 0) == ok);
    CHECK(tollgate_key_limiter_set_default_quota(limiter, NAN, 1, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 5);
    CHECK(tollgate_key_limiter_clear_default_quota(limiter) == ok);
    CHECK(tollgate_key_limiter_remaining(limiter, alice) == 9);
    CHECK(tollgate_key_limiter_set_default_key_limit(nullptr, 1) == null);
    CHECK(tollgate_key_limiter_set_default_quota(nullptr, 1, 1, nullptr, 0) == null);
    CHECK(tollgate_key_limiter_clear_default_quota(nullptr) == null);
    tollgate_key_limiter_free(again);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
    return 0;
}

static int a_full_limiter() {
    uint64_t key = 0;
    tollgate_verdict verdict;
    tollgate_key_limiter *limiter = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 1000000) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_key_limiter_config_free(config);
    do {
        verdict = tollgate_key_limiter_check(limiter, tollgate_text("alice"), tollgate_integer(key++));
    } while (verdict.reason == TOLLGATE_VERDICT_REASON_ACTIVE);
    CHECK(!verdict.allowed && verdict.reason == TOLLGATE_VERDICT_REASON_MEMORY);
    tollgate_key_limiter_free(limiter);
    return 0;
}

static int many_keys_of_a_limiter() {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER, range = TOLLGATE_STATUS_OUT_OF_RANGE;
    const tollgate_key alice = tollgate_text("alice"), invalid = tollgate_bytes(nullptr, 1);
    tollgate_key keys[300];
    tollgate_verdict verdicts[301] = {};
    tollgate_key_limiter *limiter = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 101) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_new(config, &limiter, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_key_limiter_config_free(config);
    for (size_t n = 0; n < 300; n++) {
        keys[n] = n % 3 == 0 ? tollgate_text("again") : tollgate_integer(n);
    }
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, 300, verdicts) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n < 300; n++) {
        const bool passes = n < 150 || n % 3 == 0;
        CHECK(verdicts[n].allowed == passes && (verdicts[n].retry_after_ms == 0) == passes);
        CHECK(verdicts[n].reason == (passes ? TOLLGATE_VERDICT_REASON_ACTIVE : TOLLGATE_VERDICT_REASON_KEY_LIMIT));
    }
    CHECK(!verdicts[300].allowed);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, nullptr, 0, nullptr) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, 1, nullptr) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, SIZE_MAX / 4, verdicts) == range);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, 2, (tollgate_verdict *)&keys[1]) == range);
    CHECK(tollgate_key_limiter_check_many(nullptr, alice, keys, 1, verdicts) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, invalid, keys, 1, verdicts + 1) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, nullptr, 1, verdicts + 2) == null);
    keys[299] = invalid;
    CHECK(tollgate_key_limiter_check_many(limiter, tollgate_text("bob"), keys + 3, 297, verdicts + 3) == null);
    for (size_t n = 0; n < 300; n++) {
        CHECK(verdicts[n].allowed && verdicts[n].reason == TOLLGATE_VERDICT_REASON_FAULT);
    }
    CHECK(tollgate_key_limiter_tenants(limiter) == 1);

    tollgate_insertion insertions[300];
    CHECK(tollgate_key_limiter_insert_many(limiter, tollgate_text("bob"), keys, 300, insertions) == null);
    CHECK(insertions[0].outcome == TOLLGATE_OUTCOME_NEW && insertions[0].reason == TOLLGATE_VERDICT_REASON_FAULT);
    CHECK(tollgate_key_limiter_insert_many(limiter, tollgate_text("bob"), keys, 299, insertions) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n < 299; n++) {
        const tollgate_outcome if_unseen = n < 150 ? TOLLGATE_OUTCOME_NEW : TOLLGATE_OUTCOME_REFUSED;
        CHECK(insertions[n].outcome == (n > 0 && n % 3 == 0 ? TOLLGATE_OUTCOME_REPEAT : if_unseen));
    }
    tollgate_key_limiter_free(limiter);
    return 0;
}

int test_limiter() {
    return a_key_limiter() || many_keys_of_a_limiter() || a_full_limiter() || resets_and_defaults();
}
