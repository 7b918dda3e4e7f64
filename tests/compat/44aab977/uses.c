/* Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define PATH(text) text, strlen(text)
#define MINUTE_MS 60000
#define MIB (1 << 20)

static uint64_t now_ms;
static char error[200];

static uint64_t read_clock(void *context) { return *(uint64_t *)context; }

static tollgate_verdict check(const tollgate_key_limiter *limiter, const char *tenant, uint64_t key) {
    return tollgate_key_limiter_check(limiter, tollgate_text(tenant), tollgate_integer(key));
}

static int count_allowed(const tollgate_key_limiter *limiter, const char *tenant, uint64_t from, uint64_t to) {
    int count = 0;
    for (uint64_t key = from; key < to; key++) count += check(limiter, tenant, key).reason == TOLLGATE_VERDICT_REASON_ACTIVE;
    return count;
}

static int count_forgotten(const tollgate_key_limiter *limiter, const char *tenant, uint64_t from, uint64_t to) {
    int count = 0;
    for (uint64_t key = from; key < to; key++) count += tollgate_key_limiter_forget(limiter, tollgate_text(tenant), tollgate_integer(key));
    return count;
}

static void filter(void) {
    tollgate_bloom_filter *seen = NULL;
    const tollgate_clock clock = read_clock;
    const tollgate_key text = tollgate_text("7"), number = tollgate_integer(7);
    USE(text.bytes != NULL && text.number == 1 && number.bytes == NULL && number.number == 7);
    USE(tollgate_bloom_filter_new(0, MINUTE_MS, 0.001, &seen, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    USE(strstr(error, "expected_keys"));
    OK(tollgate_bloom_filter_new(1000, 60 * MINUTE_MS, 0.000001, &seen, NULL, 0));
    USE(tollgate_bloom_filter_insert(seen, text) && !tollgate_bloom_filter_insert(seen, tollgate_bytes("7", 1)));
    USE(tollgate_bloom_filter_contains(seen, text) && !tollgate_bloom_filter_contains(seen, number));
    USE(tollgate_bloom_filter_memory_bytes(seen) > 0 && tollgate_bloom_filter_lost_keys(seen) == 0);
    USE(tollgate_bloom_filter_insert(NULL, text) && !tollgate_bloom_filter_contains(NULL, text));
    tollgate_bloom_filter_free(seen);

    OK(tollgate_bloom_filter_new_with(1000, 3 * MINUTE_MS, 0.001, MIB, clock, &now_ms, &seen, NULL, 0));
    USE(tollgate_bloom_filter_insert(seen, number));
    now_ms += 3 * MINUTE_MS;
    USE(tollgate_bloom_filter_contains(seen, number));
    now_ms += MINUTE_MS;
    USE(!tollgate_bloom_filter_contains(seen, number));
    tollgate_bloom_filter_free(seen);
}

static void limiter(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *devices = NULL, *from_bytes = NULL, *from_file = NULL, *empty = NULL;
    USE(sizeof(tollgate_verdict_reason) == 1 && TOLLGATE_VERDICT_REASON_ACTIVE == 0 && TOLLGATE_VERDICT_REASON_QUOTA == 1);
    USE(TOLLGATE_VERDICT_REASON_KEY_LIMIT == 2 && TOLLGATE_VERDICT_REASON_MEMORY == 3);
    USE(TOLLGATE_VERDICT_REASON_TOO_MANY_TENANTS == 4 && TOLLGATE_VERDICT_REASON_FAULT == 255);
    USE(tollgate_key_limiter_new(config, &devices, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    OK(tollgate_key_limiter_config_set_key_limit(config, 1));
    OK(tollgate_key_limiter_config_set_window_ms(config, 30 * MINUTE_MS));
    OK(tollgate_key_limiter_config_set_max_tenants(config, 1));
    OK(tollgate_key_limiter_config_set_max_memory_bytes(config, MIB));
    OK(tollgate_key_limiter_new(config, &devices, NULL, 0));

    const tollgate_verdict first = check(devices, "alice", 1);
    const tollgate_verdict stranger = check(devices, "bob", 1);
    USE(first.allowed && first.reason == TOLLGATE_VERDICT_REASON_ACTIVE && first.retry_after_ms == 0);
    USE(!stranger.allowed && stranger.reason == TOLLGATE_VERDICT_REASON_TOO_MANY_TENANTS && stranger.retry_after_ms == 10 * MINUTE_MS);
    USE(check(devices, "alice", 2).reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT);
    USE(count_forgotten(devices, "alice", 1, 3) == 1 && check(devices, "alice", 2).allowed);
    USE(check(NULL, "alice", 1).allowed && check(NULL, "alice", 1).reason == TOLLGATE_VERDICT_REASON_FAULT);
    USE(tollgate_key_limiter_tenants(devices) == 1 && tollgate_key_limiter_refused_for_room(devices) == 1);
    USE(tollgate_key_limiter_memory_bytes(devices) > 0);

    tollgate_snapshot *snapshot = tollgate_key_limiter_snapshot_new(devices);
    size_t length = 0;
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    USE(tollgate_key_limiter_restore(config, bytes, length - 1, &from_bytes, NULL, 0) == TOLLGATE_STATUS_DAMAGED);
    OK(tollgate_key_limiter_restore(config, bytes, length, &from_bytes, NULL, 0));
    OK(tollgate_key_limiter_save(devices, PATH("c.saved"), NULL, 0));
    OK(tollgate_key_limiter_restore_file(config, PATH("c.saved"), &from_file, NULL, 0));
    USE(count_forgotten(from_bytes, "alice", 2, 3) == 1 && count_forgotten(from_file, "alice", 2, 3) == 1);
    OK(tollgate_key_limiter_restore_file(config, PATH("missing"), &empty, NULL, 0));
    USE(tollgate_key_limiter_tenants(empty) == 0);
    tollgate_snapshot_free(snapshot);
    tollgate_key_limiter_free(devices);
    tollgate_key_limiter_free(from_bytes);
    tollgate_key_limiter_free(from_file);
    tollgate_key_limiter_free(empty);
    tollgate_key_limiter_config_free(config);
}

/* limiter.c says what the file holds. */
static void stored_file(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *stored = NULL, *aged = NULL;
    tollgate_restored kept = {0};
    char name[65];
    memset(name, 'x', sizeof name);
    now_ms = 1796004202000;
    OK(tollgate_key_limiter_config_set_key_limit(config, 2000));
    OK(tollgate_key_limiter_config_set_quota(config, 3600, 1, NULL, 0));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_restore_file(config, PATH("limiter.tollgate"), &stored, NULL, 0));
    OK(tollgate_key_limiter_read_restored(stored, &kept));
    USE(tollgate_key_limiter_tenants(stored) == 7 && kept.principals == 7 && kept.principals_left_out == 0 && kept.layers_left_out == 0);
    USE(check(stored, "full", 2000).reason == TOLLGATE_VERDICT_REASON_KEY_LIMIT && count_allowed(stored, "full", 0, 2000) == 2000);
    USE(count_allowed(stored, "spent", 0, 100) == 7 && check(stored, "spent", 100).reason == TOLLGATE_VERDICT_REASON_QUOTA);
    USE(tollgate_key_limiter_forget(stored, tollgate_integer(UINT64_MAX - 6), tollgate_text("phone")));
    USE(tollgate_key_limiter_forget(stored, tollgate_text("zoë"), tollgate_text("clé")));
    USE(tollgate_key_limiter_forget(stored, tollgate_bytes("\377\0", 2), tollgate_bytes("\377\0", 2)));
    USE(tollgate_key_limiter_forget(stored, tollgate_bytes(name, 64), tollgate_integer(1)));
    USE(tollgate_key_limiter_forget(stored, tollgate_bytes(name, 65), tollgate_integer(UINT64_MAX)));
    now_ms += 55 * MINUTE_MS;
    OK(tollgate_key_limiter_restore_file(config, PATH("limiter.tollgate"), &aged, NULL, 0));
    USE(count_forgotten(aged, "full", 0, 1000) == 0 && count_forgotten(aged, "full", 1000, 2000) == 1000);
    tollgate_key_limiter_free(stored);
    tollgate_key_limiter_free(aged);
    tollgate_key_limiter_config_free(config);
}

int main(void) {
    filter();
    limiter();
    stored_file();
    return 0;
}
