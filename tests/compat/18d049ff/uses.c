/* Restores the limiter's file. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define PATH(text) text, strlen(text)

static uint64_t read_clock(void *now_ms) { return *(uint64_t *)now_ms; }

int main(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *stored = NULL;
    const tollgate_key own = tollgate_text("own quota");
    uint64_t now_ms = 1796004202000;
    int active_keys = 0, limits_that_fit = 0;
    OK(tollgate_key_limiter_config_set_key_limit(config, 1000));
    OK(tollgate_key_limiter_config_set_quota(config, 10, 1, NULL, 0));
    OK(tollgate_key_limiter_config_set_max_memory_bytes(config, 1 << 20));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_restore_file(config, PATH("limiter.tollgate"), &stored, NULL, 0));

    for (int key = 0; key < 50; key++) active_keys += tollgate_key_limiter_is_active(stored, own, tollgate_integer(key));
    USE(active_keys == 43 && tollgate_key_limiter_remaining(stored, own) == 7);
    OK(tollgate_key_limiter_set_quota(stored, own, 100, 1, NULL, 0));
    USE(tollgate_key_limiter_remaining(stored, own) == 57);

    const uint64_t bytes = tollgate_key_limiter_memory_bytes(stored);
    for (int tenant = 0; tenant < 200; tenant++) {
        limits_that_fit += tollgate_key_limiter_set_key_limit(stored, tollgate_integer(tenant), 5, NULL, 0) == TOLLGATE_STATUS_OK;
    }
    USE(limits_that_fit == 200 && tollgate_key_limiter_memory_bytes(stored) <= bytes);
    tollgate_key_limiter_free(stored);
    tollgate_key_limiter_config_free(config);
    return 0;
}
