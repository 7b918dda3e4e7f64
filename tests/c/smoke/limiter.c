/* The key limiter. */
#include "check.h"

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

    uint64_t active_keys = 0;
    tollgate_tenant_usage usage;
    tollgate_insertion insertion = tollgate_key_limiter_insert(limiter, alice, tollgate_integer(1));
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_REPEAT && insertion.reason == TOLLGATE_VERDICT_REASON_ACTIVE);
    insertion = tollgate_key_limiter_insert(NULL, alice, alice);
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_NEW && insertion.reason == TOLLGATE_VERDICT_REASON_FAULT);
    insertion = tollgate_key_limiter_insert(limiter, alice, alice);
    CHECK(insertion.outcome == TOLLGATE_OUTCOME_REFUSED && insertion.reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT);
    CHECK(insertion.retry_after_ms > 0);
    CHECK(tollgate_key_limiter_insert(limiter, alice, invalid).reason == TOLLGATE_VERDICT_REASON_FAULT);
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

static int many_keys_of_a_limiter(void) {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER, range = TOLLGATE_STATUS_OUT_OF_RANGE;
    const tollgate_key alice = tollgate_text("alice"), invalid = tollgate_bytes(NULL, 1);
    tollgate_key keys[300];
    tollgate_verdict verdicts[301] = {0};
    tollgate_key_limiter *limiter = NULL;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    CHECK(tollgate_key_limiter_config_set_key_limit(config, 101) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_new(config, &limiter, NULL, 0) == TOLLGATE_STATUS_OK);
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
    CHECK(tollgate_key_limiter_check_many(limiter, alice, NULL, 0, NULL) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, 1, NULL) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, SIZE_MAX / 4, verdicts) == range);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, keys, 2, (tollgate_verdict *)&keys[1]) == range);
    CHECK(tollgate_key_limiter_check_many(NULL, alice, keys, 1, verdicts) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, invalid, keys, 1, verdicts + 1) == null);
    CHECK(tollgate_key_limiter_check_many(limiter, alice, NULL, 1, verdicts + 2) == null);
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

int test_limiter(void) {
    return a_key_limiter() || many_keys_of_a_limiter() || a_full_limiter() || resets_and_defaults();
}
