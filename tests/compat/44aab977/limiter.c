/*
 * Writes a limiter's file to the path in its argument. Only `run --record` runs it. The uses in each
 * language restore the file with the same settings, two seconds later by their own clock.
 */
#include <assert.h>
#include <string.h>
#include <tollgate.h>

#define SAVED_MS 1796004200000
#define MINUTE_MS 60000

static uint64_t read_clock(void *now_ms) { return *(uint64_t *)now_ms; }

static void admit(const tollgate_key_limiter *limiter, tollgate_key tenant, tollgate_key key) {
    assert(tollgate_key_limiter_check(limiter, tenant, key).reason == TOLLGATE_VERDICT_REASON_ACTIVE);
}

int main(int count, char **arguments) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *limiter = NULL;
    uint64_t now_ms = SAVED_MS - 30 * MINUTE_MS;
    char name[65];
    assert(count == 2);
    tollgate_key_limiter_config_set_key_limit(config, 2000);
    tollgate_key_limiter_config_set_quota(config, 3600, 1, NULL, 0);
    tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms);
    tollgate_key_limiter_new(config, &limiter, NULL, 0);

    /* This tenant is at its key limit. Half of its keys are 30 minutes old. */
    for (uint64_t key = 0; key < 2000; key++) {
        if (key == 1000) now_ms = SAVED_MS;
        admit(limiter, tollgate_text("full"), tollgate_integer(key));
    }
    /* This one has no key and 5 tokens. It gains a token each second. */
    for (uint64_t key = 0; key < 3595; key++) {
        admit(limiter, tollgate_text("spent"), tollgate_integer(key));
        assert(tollgate_key_limiter_forget(limiter, tollgate_text("spent"), tollgate_integer(key)));
    }
    /* Each kind of tenant and key. A name of 65 bytes is the shortest that is hashed for its length. */
    memset(name, 'x', sizeof name);
    admit(limiter, tollgate_integer(UINT64_MAX - 6), tollgate_text("phone"));
    admit(limiter, tollgate_text("zoë"), tollgate_text("clé"));
    admit(limiter, tollgate_bytes("\377\0", 2), tollgate_bytes("\377\0", 2));
    admit(limiter, tollgate_bytes(name, 64), tollgate_integer(1));
    admit(limiter, tollgate_bytes(name, 65), tollgate_integer(UINT64_MAX));
    return tollgate_key_limiter_save(limiter, arguments[1], strlen(arguments[1]), NULL, 0) != TOLLGATE_STATUS_OK;
}
