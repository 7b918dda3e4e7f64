#include <stdio.h>
#include <tollgate.h>

int main(void) {
    tollgate_bloom_filter *seen;
    if (tollgate_bloom_filter_new(1000000, 3600000, 0.001, &seen, NULL, 0) != TOLLGATE_STATUS_OK) return 1;
    if (tollgate_bloom_filter_insert(seen, tollgate_text("order-17"))) puts("new");
    tollgate_bloom_filter_free(seen);

    tollgate_key_limiter *series;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter_config_set_key_limit(config, 1);
    if (tollgate_key_limiter_new(config, &series, NULL, 0) != TOLLGATE_STATUS_OK) return 1;
    if (tollgate_key_limiter_check(series, tollgate_text("acme"), tollgate_integer(7)).allowed) puts("allowed");
    tollgate_key_limiter_free(series);
    tollgate_key_limiter_config_free(config);
}
