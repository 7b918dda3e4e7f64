/*
 * Writes the file of a limiter whose memory is full to the path in its argument. Only
 * `run --record` runs it. The uses restore the file two seconds later by their own clock.
 */
#include <assert.h>
#include <string.h>
#include <tollgate.h>

#define SAVED_MS 1796004200000
#define WINDOW_S 3600
#define PERIOD_S 1200

static tollgate_key_limiter *limiter;

static uint64_t read_clock(void *now_ms) { return *(uint64_t *)now_ms; }

static uint32_t check(tollgate_key tenant, uint64_t key) {
    return tollgate_key_limiter_check(limiter, tenant, tollgate_integer(key)).reason;
}

/*
 * Uses the keys that are due so many seconds before the save. An odd key also comes almost a period
 * before its last use, so its saved time can be older than that use.
 */
static void use_due_keys(int tenant, int age_s) {
    for (int key = 0; key < tenant; key++) {
        int last_use_s = key % 64 * 55 + tenant % 55;
        if (age_s == last_use_s || (key % 2 == 1 && age_s == last_use_s + PERIOD_S - 1)) {
            assert(check(tollgate_integer(tenant), key) == TOLLGATE_VERDICT_REASON_ACTIVE);
        }
    }
}

static void spend_own_quota(void) {
    const tollgate_key tenant = tollgate_text("own quota");
    assert(tollgate_key_limiter_set_quota(limiter, tenant, 3600, 1, NULL, 0) == TOLLGATE_STATUS_OK);
    for (int key = 0; key < 3600; key++) {
        assert(check(tenant, key) == TOLLGATE_VERDICT_REASON_ACTIVE);
        assert(tollgate_key_limiter_forget(limiter, tenant, tollgate_integer(key)));
    }
    for (int key = 0; key < 3; key++) assert(check(tenant, key) == TOLLGATE_VERDICT_REASON_QUOTA);
}

/* How many keys fit depends on the random seed, so the file has that number as a key, too. */
static void fill_memory(void) {
    uint64_t keys = 0;
    while (check(tollgate_text("flood"), keys) == TOLLGATE_VERDICT_REASON_ACTIVE) keys++;
    assert(check(tollgate_text("flood"), keys) == TOLLGATE_VERDICT_REASON_MEMORY);
    assert(check(tollgate_text("flood size"), keys) == TOLLGATE_VERDICT_REASON_ACTIVE);
}

int main(int count, char **arguments) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    uint64_t now_ms = SAVED_MS - 1000 * (WINDOW_S + PERIOD_S);
    assert(count == 2);
    tollgate_key_limiter_config_set_key_limit(config, 1000000);
    tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20);
    tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms);
    assert(tollgate_key_limiter_new(config, &limiter, NULL, 0) == TOLLGATE_STATUS_OK);

    for (int age_s = WINDOW_S + PERIOD_S; age_s >= 0; age_s--) {
        now_ms = SAVED_MS - 1000 * age_s;
        for (int tenant = 1; tenant <= 65; tenant++) use_due_keys(tenant, age_s);
        use_due_keys(300, age_s);
        use_due_keys(2000, age_s);
    }
    spend_own_quota();
    fill_memory();
    return tollgate_key_limiter_save(limiter, arguments[1], strlen(arguments[1]), NULL, 0) != TOLLGATE_STATUS_OK;
}
