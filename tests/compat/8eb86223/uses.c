/* Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define PATH(text) text, strlen(text)
#define SAVED_MS 1796004200000
#define MINUTE_MS 60000
#define MIB (1 << 20)
#define SETTINGS 300, 60 * MINUTE_MS, 0.000001, MIB, read_clock, &now_ms

static uint64_t now_ms;
static char error[200];

static uint64_t read_clock(void *context) { return *(uint64_t *)context; }

static int count_contained(const tollgate_bloom_filter *filter, uint64_t from, uint64_t to) {
    int count = 0;
    for (uint64_t key = from; key < to; key++) count += tollgate_bloom_filter_contains(filter, tollgate_integer(key));
    return count;
}

static void filter(void) {
    tollgate_bloom_filter *seen = NULL, *from_bytes = NULL, *from_file = NULL, *empty = NULL;
    const tollgate_key keys[] = {tollgate_text("a"), tollgate_integer(7), tollgate_text("a")};
    const tollgate_key asked[] = {tollgate_integer(7), tollgate_text("b")};
    bool answers[3];
    size_t length = 0;
    OK(tollgate_bloom_filter_new_with(SETTINGS, &seen, NULL, 0));
    OK(tollgate_bloom_filter_insert_many(seen, keys, 3, answers));
    USE(answers[0] && answers[1] && !answers[2]);
    OK(tollgate_bloom_filter_contains_many(seen, asked, 2, answers));
    USE(answers[0] && !answers[1]);
    USE(tollgate_bloom_filter_insert_many(NULL, keys, 3, answers) == TOLLGATE_STATUS_NULL_POINTER && answers[2]);
    USE(tollgate_bloom_filter_contains_many(NULL, keys, 3, answers) == TOLLGATE_STATUS_NULL_POINTER && !answers[0]);
    USE(tollgate_bloom_filter_estimated_keys(seen) == 2 && tollgate_bloom_filter_estimated_keys(NULL) == 0);

    tollgate_snapshot *snapshot = tollgate_bloom_filter_snapshot_new(seen);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    USE(tollgate_bloom_filter_snapshot_new(NULL) == NULL);
    USE(tollgate_bloom_filter_restore(SETTINGS, bytes, length - 1, &from_bytes, error, sizeof error) == TOLLGATE_STATUS_DAMAGED);
    OK(tollgate_bloom_filter_restore(SETTINGS, bytes, length, &from_bytes, NULL, 0));
    USE(tollgate_bloom_filter_contains(from_bytes, keys[0]));
    USE(tollgate_bloom_filter_save(seen, PATH("missing/c.filter"), error, sizeof error) == TOLLGATE_STATUS_IO);
    OK(tollgate_bloom_filter_save(seen, PATH("c.filter"), NULL, 0));
    OK(tollgate_bloom_filter_restore_file(SETTINGS, PATH("c.filter"), &from_file, NULL, 0));
    USE(tollgate_bloom_filter_contains(from_file, keys[1]));
    OK(tollgate_bloom_filter_restore_file(SETTINGS, PATH("missing.filter"), &empty, NULL, 0));
    USE(tollgate_bloom_filter_estimated_keys(empty) == 0);
    tollgate_snapshot_free(snapshot);
    tollgate_bloom_filter_free(seen);
    tollgate_bloom_filter_free(from_bytes);
    tollgate_bloom_filter_free(from_file);
    tollgate_bloom_filter_free(empty);
}

static void tenant_limits(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *limiter = NULL, *wrong = NULL;
    const tollgate_key acme = tollgate_text("acme");
    OK(tollgate_key_limiter_config_set_key_limit(config, 10));
    OK(tollgate_key_limiter_config_set_quota(config, 5, 1, NULL, 0));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_new(config, &limiter, NULL, 0));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 5);
    OK(tollgate_key_limiter_set_quota(limiter, acme, 8, 1, NULL, 0));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 8);
    USE(tollgate_key_limiter_set_quota(limiter, acme, -1, 1, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    OK(tollgate_key_limiter_set_unlimited(limiter, acme, NULL, 0));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 10);
    OK(tollgate_key_limiter_set_key_limit(limiter, acme, TOLLGATE_NO_KEY_LIMIT, NULL, 0));
    USE(tollgate_key_limiter_remaining(limiter, acme) == TOLLGATE_NO_KEY_LIMIT);
    OK(tollgate_key_limiter_set_key_limit(limiter, acme, 1, NULL, 0));
    USE(tollgate_key_limiter_check(limiter, acme, tollgate_integer(1)).allowed);
    USE(tollgate_key_limiter_check(limiter, acme, tollgate_integer(2)).reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT);
    OK(tollgate_key_limiter_clear_key_limit(limiter, acme));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 9);
    OK(tollgate_key_limiter_clear_quota(limiter, acme));
    USE(tollgate_key_limiter_remaining(limiter, acme) <= 5);
    USE(tollgate_key_limiter_remaining(NULL, acme) == TOLLGATE_NO_KEY_LIMIT);
    USE(tollgate_key_limiter_restore_file(config, PATH("filter.tollgate"), &wrong, NULL, 0) == TOLLGATE_STATUS_DAMAGED);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
}

static void stored_file(void) {
    tollgate_bloom_filter *stored = NULL;
    now_ms = SAVED_MS + 2000;
    OK(tollgate_bloom_filter_restore_file(SETTINGS, PATH("filter.tollgate"), &stored, NULL, 0));
    USE(count_contained(stored, 0, 1100) == 1100 && count_contained(stored, 1100, 2000) == 0);
    USE(tollgate_bloom_filter_contains(stored, tollgate_integer(UINT64_MAX)));
    USE(tollgate_bloom_filter_contains(stored, tollgate_text("zoë")));
    USE(tollgate_bloom_filter_contains(stored, tollgate_bytes("\300\0\2\1", 4)));
    USE(tollgate_bloom_filter_estimated_keys(stored) == 1103 && tollgate_bloom_filter_lost_keys(stored) > 100000);
    now_ms = SAVED_MS + 15 * MINUTE_MS;
    USE(count_contained(stored, 0, 32) == 0 && count_contained(stored, 32, 1100) == 1068);
    now_ms = SAVED_MS + 55 * MINUTE_MS;
    USE(count_contained(stored, 60, 100) == 40 && count_contained(stored, 0, 1100) == 140);
    tollgate_bloom_filter_free(stored);
}

int main(void) {
    filter();
    tenant_limits();
    stored_file();
    return 0;
}
