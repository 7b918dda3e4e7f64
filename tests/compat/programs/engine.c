#include <stdio.h>
#include <tollgate.h>

int main(void) {
    tollgate_engine *engine;
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_default_quota(config, 2, 1.0, NULL, 0);
    tollgate_config_set_monotonic_clock(config, true);
    if (tollgate_engine_new(config, &engine, NULL, 0) != TOLLGATE_STATUS_OK) return 1;
    tollgate_config_free(config);

    const uint64_t producer_ids[] = {1, 2, 3, 1};
    tollgate_principal *alice;
    if (tollgate_intern(engine, "alice", 5, 0, &alice) != TOLLGATE_STATUS_OK) return 1;
    for (uint64_t now_ms = 0; now_ms <= 7200000; now_ms += 7200000) {
        tollgate_sweep(engine, now_ms);
        for (int i = 0; i < 4; i++) {
            uint64_t decision = tollgate_track(engine, alice, producer_ids[i], now_ms);
            printf(tollgate_decision_kind(decision) == TOLLGATE_KIND_THROTTLED ? "refused " : "passed ");
        }
        tollgate_stats stats;
        if (tollgate_read_stats(engine, alice, now_ms, &stats) == TOLLGATE_STATUS_OK) printf("%.0f/h\n", stats.rate_per_hour);
    }
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
}
