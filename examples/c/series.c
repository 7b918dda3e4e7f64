/* Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines. */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

int main() {
    const char *file = "series.tollgate";
    char error[256] = "", tenant[256], series[4096];
    tollgate_key_limiter *limiter = nullptr;
    tollgate_key_limiter_config *config = tollgate_key_limiter_config_new();
    tollgate_key_limiter_config_set_key_limit(config, 1000);
    tollgate_status status =
        tollgate_key_limiter_restore_file(config, file, strlen(file), &limiter, error, sizeof error);
    tollgate_key_limiter_config_free(config);
    if (status != TOLLGATE_STATUS_OK) { /* a damaged file stays as it is */
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    int passed = 0, refused = 0;
    while (scanf("%255s %4095[^\n]", tenant, series) == 2) {
        if (tollgate_key_limiter_check(limiter, tollgate_text(tenant), tollgate_text(series)).allowed) {
            passed++;
        } else {
            refused++;
        }
    }
    printf("%d passed, %d refused\n", passed, refused);
    status = tollgate_key_limiter_save(limiter, file, strlen(file), error, sizeof error);
    if (status != TOLLGATE_STATUS_OK) {
        fprintf(stderr, "%s\n", error);
    }
    tollgate_key_limiter_free(limiter);
    return status != TOLLGATE_STATUS_OK;
}
