/* Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines. */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <tollgate.h>
#include <unistd.h>

static uint64_t now_ms(void) {
    return (uint64_t)time(NULL) * 1000;
}

int main(void) {
    const char *file = "series.tollgate";
    char error[256] = "", name[256], series[4096];
    tollgate_engine *engine = NULL;
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_default_key_limit(config, 1000);
    tollgate_status status =
        access(file, F_OK) == 0
            ? tollgate_engine_restore_file(config, file, strlen(file), now_ms(), &engine, NULL, error, sizeof error)
            : tollgate_engine_new(config, &engine, error, sizeof error);
    tollgate_config_free(config);
    if (status != TOLLGATE_STATUS_OK) { /* a damaged file stays as it is */
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    uint64_t swept_ms = 0;
    int passed = 0, refused = 0;
    while (scanf("%255s %4095[^\n]", name, series) == 2) {
        if (now_ms() - swept_ms >= 900000) {
            swept_ms = now_ms();
            tollgate_sweep(engine, swept_ms); /* idle tenants make room for new ones */
        }
        uint32_t tenant = TOLLGATE_PRINCIPAL_OVERFLOW; /* stays if the name is not UTF-8 */
        tollgate_intern(engine, name, strlen(name), now_ms(), &tenant);
        uint64_t key = tollgate_key_of(engine, series, strlen(series));
        if (tollgate_decision_kind(tollgate_track(engine, tenant, key, now_ms())) == TOLLGATE_KIND_THROTTLED) {
            refused++;
        } else {
            passed++;
        }
    }
    printf("%d passed, %d refused\n", passed, refused);
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, now_ms());
    status = tollgate_snapshot_write(snapshot, file, strlen(file), error, sizeof error);
    if (status != TOLLGATE_STATUS_OK) {
        fprintf(stderr, "%s\n", snapshot ? error : "no memory for a snapshot");
    }
    tollgate_snapshot_free(snapshot);
    tollgate_engine_free(engine);
    return status != TOLLGATE_STATUS_OK;
}
