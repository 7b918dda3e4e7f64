/* Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define PATH(text) text, strlen(text)
#define SAVED_MS 1796004200000
#define MIB (1 << 20)

static uint64_t now_ms = SAVED_MS + 2000;

static uint64_t read_clock(void *context) { return *(uint64_t *)context; }

/* The active keys of the listed tenants. */
struct listed { uint64_t acme, seven, hashed; };

static void list(void *context, const tollgate_key *tenant, const tollgate_tenant_usage *usage) {
    struct listed *listed = context;
    if (tenant == NULL) listed->hashed += usage->active_keys;
    else if (tenant->bytes == NULL && tenant->number == 7) listed->seven += usage->active_keys;
    else if (tenant->number == 4 && memcmp(tenant->bytes, "acme", 4) == 0) listed->acme += usage->active_keys;
}

static void insert_and_usage(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *limiter = NULL;
    const tollgate_key acme = tollgate_text("acme"), one = tollgate_integer(1);
    const tollgate_tenant_visitor visitor = list;
    tollgate_tenant_usage usage = {0};
    struct listed listed = {0};
    bool is_new = false;
    OK(tollgate_key_limiter_config_set_key_limit(config, 10));
    OK(tollgate_key_limiter_config_set_quota(config, 4, 0.5, NULL, 0));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_new(config, &limiter, NULL, 0));
    USE(tollgate_key_limiter_insert(limiter, acme, one, &is_new).allowed && is_new);
    USE(tollgate_key_limiter_insert(limiter, acme, one, &is_new).allowed && !is_new);
    USE(tollgate_key_limiter_insert(limiter, acme, tollgate_integer(2), NULL).allowed);
    USE(tollgate_key_limiter_insert(NULL, acme, one, &is_new).reason == TOLLGATE_VERDICT_REASON_FAULT && is_new);
    USE(tollgate_key_limiter_insert(limiter, acme, acme, &is_new).reason == TOLLGATE_VERDICT_REASON_QUOTA && !is_new);
    OK(tollgate_key_limiter_read_usage(limiter, acme, &usage));
    USE(usage.active_keys == 2 && usage.key_limit == 10 && usage.remaining == 0 && usage.refusals == 1);
    USE(usage.per_hour == 4 && usage.burst == 0.5 && sizeof usage == 48);
    OK(tollgate_key_limiter_set_unlimited(limiter, acme, NULL, 0));
    OK(tollgate_key_limiter_set_key_limit(limiter, acme, TOLLGATE_NO_KEY_LIMIT, NULL, 0));
    OK(tollgate_key_limiter_read_usage(limiter, acme, &usage));
    USE(usage.key_limit == TOLLGATE_NO_KEY_LIMIT && isnan(usage.per_hour) && isnan(usage.burst));
    USE(tollgate_key_limiter_read_usage(NULL, acme, &usage) == TOLLGATE_STATUS_NULL_POINTER);
    USE(tollgate_key_limiter_check(limiter, tollgate_integer(7), one).allowed);
    USE(tollgate_key_limiter_check(limiter, tollgate_bytes("\377", 1), one).allowed);
    OK(tollgate_key_limiter_for_each_tenant(limiter, visitor, &listed));
    USE(listed.acme == 2 && listed.seven == 1 && listed.hashed == 1);
    USE(tollgate_key_limiter_for_each_tenant(NULL, visitor, &listed) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_key_limiter_free(limiter);
    tollgate_key_limiter_config_free(config);
}

static bool has_keys(const tollgate_key_limiter *limiter, tollgate_key tenant, uint64_t count) {
    bool is_new;
    for (uint64_t key = 0; key < count; key++) {
        if (!tollgate_key_limiter_insert(limiter, tenant, tollgate_integer(key), &is_new).allowed || is_new) return false;
    }
    return true;
}

static void stored_file(void) {
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter *stored = NULL;
    tollgate_tenant_usage usage = {0};
    int whole_tenants = 0;
    OK(tollgate_key_limiter_config_set_key_limit(config, 1000000));
    OK(tollgate_key_limiter_config_set_max_memory_bytes(config, MIB));
    OK(tollgate_key_limiter_config_set_clock(config, read_clock, &now_ms));
    OK(tollgate_key_limiter_restore_file(config, PATH("limiter.tollgate"), &stored, NULL, 0));
    USE(tollgate_key_limiter_tenants(stored) == 70 && tollgate_key_limiter_memory_bytes(stored) <= MIB);
    for (int tenant = 1; tenant <= 65; tenant++) whole_tenants += has_keys(stored, tollgate_integer(tenant), tenant);
    USE(whole_tenants == 65);
    USE(has_keys(stored, tollgate_integer(300), 300) && has_keys(stored, tollgate_integer(2000), 2000));
    OK(tollgate_key_limiter_read_usage(stored, tollgate_text("flood"), &usage));
    USE(tollgate_key_limiter_forget(stored, tollgate_text("flood size"), tollgate_integer(usage.active_keys)));
    USE(has_keys(stored, tollgate_text("flood"), usage.active_keys));
    OK(tollgate_key_limiter_set_quota(stored, tollgate_text("own quota"), 3600, 1, NULL, 0));
    OK(tollgate_key_limiter_read_usage(stored, tollgate_text("own quota"), &usage));
    USE(usage.remaining == 2 && usage.refusals == 3);
    tollgate_key_limiter_free(stored);
    tollgate_key_limiter_config_free(config);
}

int main(void) {
    insert_and_usage();
    stored_file();
    return 0;
}
