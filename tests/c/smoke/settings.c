/* The settings of an engine, and the sizes that follow from them. */
#include "check.h"

static int settings() {
    char error[160];
    tollgate_engine *engine = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(config != nullptr);

    CHECK(tollgate_config_set_window_ms(config, 5) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "window_ms = 5: must be 1000 to 2592000000 (milliseconds)") == 0);
    CHECK(engine == nullptr);
    CHECK(tollgate_engine_new(config, &engine, error, 10) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "window_ms") == 0);
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);

    CHECK(tollgate_config_set_window_ms(config, HOUR) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_layers(config, 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strncmp(error, "layers = 2: ", 12) == 0);
    CHECK(tollgate_config_set_layers(config, 4) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_false_positive_rate(config, NAN) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strncmp(error, "false_positive_rate = NaN: ", 27) == 0);
    CHECK(tollgate_config_set_false_positive_rate(config, 0.001) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_throttle_ms(config, 500) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_principals(config, 100) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_max_memory_bytes(config, 4u << 20) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_seed(config, 42) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_default_quota(config, -1.0, 1.0, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strstr(error, "= -1: must be ") != nullptr);
    CHECK(tollgate_config_set_default_quota(config, 2.0, 1.0, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_new(config, &engine, error, sizeof error) == TOLLGATE_STATUS_OK);
    tollgate_config_free(config);

    /* The settings took effect: two an hour, and no wait above 500 ms. */
    tollgate_principal *alice = nullptr;
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(engine, alice, 1, 0)) == TOLLGATE_KIND_ADMITTED);
    CHECK(kind(tollgate_track(engine, alice, 2, 0)) == TOLLGATE_KIND_ADMITTED);
    uint64_t refused = tollgate_track(engine, alice, 3, 0);
    CHECK(kind(refused) == TOLLGATE_KIND_THROTTLED);
    CHECK(tollgate_decision_retry_after_ms(refused) >= 1);
    CHECK(tollgate_decision_retry_after_ms(refused) <= 500);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

static int sizes() {
    char error[160] = "";
    tollgate_filter_size size;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_size(config, 1000, &size, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(size.layer_pids >= 250 && size.layers == 5);
    CHECK(size.layer_bits == 8 * size.layer_bytes && size.bytes == 5 * size.layer_bytes);
    CHECK(size.false_positive_rate > 0 && size.false_positive_rate <= 0.001);
    CHECK(tollgate_config_size(config, UINT64_MAX, &size, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_set_layers(config, 1) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_size(config, 1000, &size, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "layers = 1: must be 3 to 64") == 0);
    CHECK(tollgate_config_size(config, 1000, nullptr, nullptr, 0) != TOLLGATE_STATUS_OK);
    CHECK(tollgate_config_size(nullptr, 1000, &size, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    tollgate_config_free(config);
    return 0;
}

/* The limiter is a setting of the whole engine. */
static int limiters() {
    char error[160] = "";
    tollgate_engine *engine = nullptr;
    tollgate_principal *frank = nullptr;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_config_set_limiter(config, 2, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "limiter = 2: must be 0 (token bucket) or 1 (windowed)") == 0);
    CHECK(tollgate_config_set_limiter(config, UINT32_MAX, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_config_set_limiter(nullptr, 0, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_config_set_default_quota(config, 100, 1, nullptr, 0) == TOLLGATE_STATUS_OK);
    const tollgate_limiter each[] = {TOLLGATE_LIMITER_TOKEN_BUCKET, TOLLGATE_LIMITER_WINDOWED};
    const int within_an_hour[] = {199, 100};
    for (int n = 0; n < 2; n++) {
        CHECK(tollgate_config_set_limiter(config, each[n], nullptr, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_intern(engine, NAME("frank"), 0, &frank) == TOLLGATE_STATUS_OK);
        int admitted = 0;
        for (uint64_t second = 0; second < 3600; second++) {
            admitted += kind(tollgate_track(engine, frank, second, 1000 * second)) == TOLLGATE_KIND_ADMITTED;
        }
        /* At most one ID in a thousand is wrongly called known, and so not admitted. */
        CHECK(admitted <= within_an_hour[n] && admitted >= within_an_hour[n] - 3);
        tollgate_principal_free(frank);
        tollgate_engine_free(engine);
    }
    tollgate_config_free(config);
    return 0;
}

int test_settings() {
    return settings() || sizes() || limiters();
}
