/* What the files of the smoke test share. */
#ifndef SMOKE_CHECK_H
#define SMOKE_CHECK_H

#include <tollgate.h>
#include <tollgate.h> /* twice on purpose */

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned HOUR = 3600000;

extern int checks;

#define CHECK(condition)                                                                                               \
    do {                                                                                                               \
        checks++;                                                                                                      \
        if (!(condition)) {                                                                                            \
            printf("smoke: %s:%d: %s\n", __FILE__, __LINE__, #condition);                                              \
            return 1;                                                                                                  \
        }                                                                                                              \
    } while (0)

#define NAME(text) (text), sizeof(text) - 1

static inline tollgate_kind kind(uint64_t decision) {
    return tollgate_decision_kind(decision);
}

/* Engines from this function answer alike, because they have the same seed. */
static inline tollgate_engine *twin(bool is_monotonic, double per_hour) {
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_seed(config, 42);
    tollgate_config_set_default_quota(config, per_hour, 1.0, nullptr, 0);
    tollgate_config_set_monotonic_clock(config, is_monotonic);
    tollgate_engine_new(config, &engine, nullptr, 0);
    tollgate_config_free(config);
    return engine;
}

/* One for each file. Each returns 1 as soon as a check fails. */
int test_settings();
int test_decisions();
int test_principals();
int test_snapshots();
int test_clocks();
int test_many_keys();
int test_rates();
int test_filter();
int test_limiter();

#endif
