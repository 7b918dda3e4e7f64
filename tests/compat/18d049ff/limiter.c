/*
 * Writes a limiter's file to the path in its argument. It has both balances of one tenant, and the
 * memory of tenants' own limits. Only `run --record` runs it. The uses restore the file two seconds
 * later by their own clock.
 */
#include <assert.h>
#include <string.h>
#include <tollgate.h>

#define OK(call) assert((call) == TOLLGATE_STATUS_OK)

static tollgate_key_limiter *limiter;

static uint64_t read_clock(void *now_ms) { return *(uint64_t *)now_ms; }

static bool passes(tollgate_key tenant, uint64_t key) {
    return tollgate_key_limiter_check(limiter, tenant, tollgate_integer(key)).allowed;
}

int main(int count, char **arguments) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    const tollgate_key own = tollgate_text("own quota");
    uint64_t now_ms = 1796004200000;
    assert(count == 2);
    const char *path = arguments[1];
    OK(tollgate_key_limiter_config_set_key_limit(config, 1000));
    OK(tollgate_key_limiter_config_set_quota(config, 10, 1, NULL, 0));
    OK(tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_new(config, &limiter, NULL, 0));

    OK(tollgate_key_limiter_set_quota(limiter, own, 100, 1, NULL, 0));
    for (uint64_t key = 0; key < 40; key++) assert(passes(own, key));
    OK(tollgate_key_limiter_save(limiter, path, strlen(path), NULL, 0));
    tollgate_key_limiter_free(limiter);

    /* This restore sets the own quota's balance aside, and the default quota holds. */
    OK(tollgate_key_limiter_restore_file(config, path, strlen(path), &limiter, NULL, 0));
    for (uint64_t key = 40; key < 43; key++) assert(passes(own, key));
    for (uint64_t tenant = 0; tenant < 200; tenant++) {
        OK(tollgate_key_limiter_set_key_limit(limiter, tollgate_integer(tenant), 5, NULL, 0));
    }
    return tollgate_key_limiter_save(limiter, path, strlen(path), NULL, 0) != TOLLGATE_STATUS_OK;
}
