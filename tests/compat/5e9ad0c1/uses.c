/* Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define PATH(text) text, strlen(text)
#define SAVED_MS 1796004200000

static uint64_t now_ms = SAVED_MS + 2000;

static uint64_t read_clock(void *context) { return *(uint64_t *)context; }

static void resets_and_defaults(const tollgate_key_limiter_config *config) {
    tollgate_key_limiter *limiter = NULL;
    const tollgate_key acme = tollgate_text("acme"), one = tollgate_integer(1);
    char error[200] = "";
    OK(tollgate_key_limiter_new(config, &limiter, NULL, 0));
    USE(!tollgate_key_limiter_is_active(limiter, acme, one) && tollgate_key_limiter_tenants(limiter) == 0);
    USE(tollgate_key_limiter_check(limiter, acme, one).allowed && tollgate_key_limiter_is_active(limiter, acme, one));
    OK(tollgate_key_limiter_reset(limiter, acme));
    USE(!tollgate_key_limiter_is_active(limiter, acme, one) && tollgate_key_limiter_remaining(limiter, acme) == 4);
    OK(tollgate_key_limiter_set_default_quota(limiter, 4, 0.5, NULL, 0));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 2);
    USE(tollgate_key_limiter_set_default_quota(limiter, 4, 2, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE && *error);
    OK(tollgate_key_limiter_clear_default_quota(limiter));
    OK(tollgate_key_limiter_set_default_key_limit(limiter, 9));
    USE(tollgate_key_limiter_remaining(limiter, acme) == 9);
    OK(tollgate_key_limiter_set_default_key_limit(limiter, TOLLGATE_NO_KEY_LIMIT));
    USE(tollgate_key_limiter_remaining(limiter, acme) == UINT64_MAX);
    USE(!tollgate_key_limiter_is_active(NULL, acme, one) && tollgate_key_limiter_reset(NULL, acme) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_key_limiter_free(limiter);
}

/* Whether each tenant has just the keys that are multiples of `step`. */
static bool has_keys(const tollgate_key_limiter *limiter, uint64_t step) {
    static const uint64_t sizes[] = {1, 2, 5, 7, 8, 64, 65, 5000};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        for (uint64_t key = 0; key < sizes[i]; key++) {
            bool is_active = tollgate_key_limiter_is_active(limiter, tollgate_integer(sizes[i]), tollgate_integer(key));
            if (is_active != (key % step == 0)) return false;
        }
    }
    return true;
}

static void stored_file(const tollgate_key_limiter_config *config) {
    tollgate_key_limiter *stored = NULL;
    OK(tollgate_key_limiter_restore_file(config, PATH("limiter.tollgate"), &stored, NULL, 0));
    USE(tollgate_key_limiter_tenants(stored) == 9 && has_keys(stored, 1));
    USE(tollgate_key_limiter_remaining(stored, tollgate_text("spent")) == 1);
    USE(tollgate_key_limiter_remaining(stored, tollgate_text("reset")) == 4);
    now_ms = SAVED_MS + 3600000;
    USE(has_keys(stored, 2));
    tollgate_key_limiter_free(stored);
}

int main(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    OK(tollgate_key_limiter_config_set_key_limit(config, 5));
    OK(tollgate_key_limiter_config_set_quota(config, 4, 1, NULL, 0));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    resets_and_defaults(config);
    stored_file(config);
    tollgate_key_limiter_config_free(config);
    return 0;
}
