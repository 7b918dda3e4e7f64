/*
 * Writes the file of a limiter with small and large tenants to the path in its argument. Only
 * `run --record` runs it. The uses restore the file two seconds later by their own clock.
 */
#include <assert.h>
#include <string.h>
#include <tollgate.h>

#define SAVED_MS 1796004200000
#define MINUTE_MS 60000
#define OK(call) assert((call) == TOLLGATE_STATUS_OK)

static const uint64_t sizes[] = {1, 2, 5, 7, 8, 64, 65, 5000};
static tollgate_key_limiter *limiter;

static uint64_t read_clock(void *now_ms) { return *(uint64_t *)now_ms; }

static void bring(tollgate_key tenant, uint64_t keys, uint64_t step) {
    for (uint64_t key = 0; key < keys; key += step) {
        assert(tollgate_key_limiter_check(limiter, tenant, tollgate_integer(key)).allowed);
    }
}

int main(int count, char **arguments) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    uint64_t now_ms = SAVED_MS - 40 * MINUTE_MS;
    assert(count == 2);
    tollgate_key_limiter_config_set_key_limit(config, 5);
    tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms);
    OK(tollgate_key_limiter_new(config, &limiter, NULL, 0));

    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        const tollgate_key tenant = tollgate_integer(sizes[i]);
        if (sizes[i] > 5) OK(tollgate_key_limiter_set_key_limit(limiter, tenant, sizes[i], NULL, 0));
        bring(tenant, sizes[i], 1);
    }
    now_ms = SAVED_MS;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) bring(tollgate_integer(sizes[i]), sizes[i], 2);

    OK(tollgate_key_limiter_set_default_quota(limiter, 4, 1, NULL, 0));
    bring(tollgate_text("spent"), 3, 1);
    bring(tollgate_text("reset"), 3, 1);
    OK(tollgate_key_limiter_reset(limiter, tollgate_text("reset")));
    return tollgate_key_limiter_save(limiter, arguments[1], strlen(arguments[1]), NULL, 0) != TOLLGATE_STATUS_OK;
}
