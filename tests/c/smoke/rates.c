/* Rates, buckets and the dispatch estimator. */
#include "check.h"

static int rates() {
    char error[160] = "";
    tollgate_windowed_rate *rate = nullptr;
    CHECK(tollgate_windowed_rate_new(3, 2, 1000, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "policy = 3: must be 0 (grid), 1 (overlap) or 2 (sliding)") == 0);
    CHECK(tollgate_windowed_rate_new(UINT32_MAX, 2, 1000, &rate, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_windowed_rate_new(0, 0, 1000, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "samples = 0: must be 1 to 1000") == 0);
    CHECK(tollgate_windowed_rate_new(0, 1001, 1000, &rate, nullptr, 0) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_windowed_rate_new(0, 2, 0, &rate, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "sample_ms = 0: must be 1 to 2592000000 (milliseconds)") == 0);
    CHECK(rate == nullptr);
    CHECK(tollgate_windowed_rate_new(0, 2, 1000, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);

    /* The example of Kafka's pull request 12045, read at its last event with each policy. */
    static const uint64_t events[] = {0, 30, 995, 1020, 2010};
    static const double last[] = {2 / 1.01, 5 / 2.01, (3 * 0.99 + 2) / 2};
    static const uint64_t window[] = {1010, 2010, 2000};
    for (tollgate_policy policy = TOLLGATE_POLICY_GRID; policy <= TOLLGATE_POLICY_SLIDING; policy++) {
        CHECK(tollgate_windowed_rate_new(policy, 2, 1000, &rate, nullptr, 0) == TOLLGATE_STATUS_OK);
        CHECK(tollgate_windowed_rate_per_second(rate, 0) == 0);
        for (int n = 0; n < 5; n++) {
            tollgate_windowed_rate_record(rate, 1, events[n]);
        }
        CHECK(fabs(tollgate_windowed_rate_per_second(rate, 2010) - last[policy]) < 1e-9);
        CHECK(tollgate_windowed_rate_window_ms(rate, 2010) == window[policy]);
        CHECK(tollgate_windowed_rate_throttle_ms(rate, 100, 2010) == 0);
        CHECK(tollgate_windowed_rate_throttle_ms(rate, 0, 2010) == UINT64_MAX);
        tollgate_windowed_rate_free(rate);
    }
    CHECK(tollgate_windowed_rate_new(TOLLGATE_POLICY_OVERLAP, 3, 1000, &rate, nullptr, 0) == TOLLGATE_STATUS_OK);
    tollgate_windowed_rate_record(rate, 200, 0);
    CHECK(tollgate_windowed_rate_per_second(rate, 0) == 100);
    CHECK(tollgate_windowed_rate_throttle_ms(rate, 50, 0) == 2000);
    tollgate_windowed_rate_free(rate);

    tollgate_windowed_rate_record(nullptr, 1, 0);
    CHECK(isnan(tollgate_windowed_rate_per_second(nullptr, 0)));
    CHECK(tollgate_windowed_rate_window_ms(nullptr, 0) == 0);
    CHECK(tollgate_windowed_rate_throttle_ms(nullptr, 1, 0) == 0);
    tollgate_windowed_rate_free(nullptr);
    return 0;
}

static int buckets() {
    char error[160] = "";
    tollgate_token_bucket *bucket = nullptr;
    CHECK(tollgate_token_bucket_new(0, 1, 0, &bucket, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "rate = 0: must be a finite number above 0 (tokens per second)") == 0);
    CHECK(tollgate_token_bucket_new(1, NAN, 0, &bucket, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "capacity = NaN: must be a finite number above 0 (tokens)") == 0);
    CHECK(bucket == nullptr);
    CHECK(tollgate_token_bucket_new(1, 1, 0, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_token_bucket_new(5, 500, 7, &bucket, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == 500);
    CHECK(tollgate_token_bucket_charge(bucket, 560, 7) == 12000);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == -60);
    CHECK(tollgate_token_bucket_charge_strict(bucket, 1, 7) == 12000);
    CHECK(tollgate_token_bucket_tokens(bucket, 7) == -60);
    CHECK(tollgate_token_bucket_charge_strict(bucket, 10, 12007) == 0);
    CHECK(tollgate_token_bucket_tokens(bucket, 12007) == -10);
    tollgate_token_bucket_free(bucket);
    CHECK(tollgate_token_bucket_charge(nullptr, 1, 0) == 0);
    CHECK(tollgate_token_bucket_charge_strict(nullptr, 1, 0) == 0);
    CHECK(isnan(tollgate_token_bucket_tokens(nullptr, 0)));
    tollgate_token_bucket_free(nullptr);

    tollgate_gcra *gcra = nullptr;
    CHECK(tollgate_gcra_new(INFINITY, 1, 0, &gcra, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "rate = inf: must be a finite number above 0 (tokens per hour)") == 0);
    CHECK(tollgate_gcra_new(1, -1, 0, &gcra, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "capacity = -1: must be a finite number above 0 (tokens)") == 0);
    CHECK(gcra == nullptr);
    CHECK(tollgate_gcra_new(1, 1, 0, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_gcra_new(3600, 2, 0, &gcra, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_gcra_charge(gcra, 0) == 0);
    CHECK(tollgate_gcra_charge(gcra, 0) == 0);
    CHECK(tollgate_gcra_charge(gcra, 400) == 600);
    CHECK(fabs(tollgate_gcra_tokens(gcra, 400) - 0.4) < 1e-9);
    CHECK(tollgate_gcra_charge(gcra, 1000) == 0);
    tollgate_gcra_free(gcra);
    CHECK(tollgate_gcra_charge(nullptr, 0) == 0);
    CHECK(isnan(tollgate_gcra_tokens(nullptr, 0)));
    tollgate_gcra_free(nullptr);
    return 0;
}

static int estimators() {
    char error[160] = "", json[80];
    size_t length = 0;
    tollgate_dispatch_estimator *estimator = nullptr;
    CHECK(tollgate_dispatch_estimator_starting_at(true, 0.5, &estimator, error, sizeof error) ==
          TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(strcmp(error, "messages_per_entry = 0.5: must be a finite number from 1") == 0);
    CHECK(estimator == nullptr);
    CHECK(tollgate_dispatch_estimator_starting_at(true, 1, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_dispatch_estimator_new(true, nullptr) == TOLLGATE_STATUS_NULL_POINTER);

    CHECK(tollgate_dispatch_estimator_new(true, &estimator) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_dispatch_estimator_is_precise(estimator));
    CHECK(isnan(tollgate_dispatch_estimator_average(estimator)));
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, sizeof json, nullptr) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMessagesPerEntry\":null,\"precise\":true}") == 0);
    tollgate_dispatch_estimator_record_push(estimator, 25, 2);
    CHECK(tollgate_dispatch_estimator_average(estimator) == 12.5);
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, 100, 500) == 8);
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, -43, 500) == 0);
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, sizeof json, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMessagesPerEntry\":12.5,\"precise\":true}") == 0 && length == strlen(json));
    CHECK(tollgate_dispatch_estimator_to_json(estimator, json, 8, &length) == TOLLGATE_STATUS_OK);
    CHECK(strcmp(json, "{\"avgMe") == 0 && length == 43);
    CHECK(tollgate_dispatch_estimator_to_json(estimator, nullptr, 0, nullptr) == TOLLGATE_STATUS_OK);
    tollgate_dispatch_estimator_free(estimator);

    CHECK(tollgate_dispatch_estimator_starting_at(false, 1000, &estimator, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_dispatch_estimator_average(estimator) == 1000);
    CHECK(!tollgate_dispatch_estimator_is_precise(estimator));
    CHECK(tollgate_dispatch_estimator_entries_to_read(estimator, 30, 500) == 30);
    tollgate_dispatch_estimator_free(estimator);

    tollgate_dispatch_estimator_record_push(nullptr, 1, 1);
    CHECK(isnan(tollgate_dispatch_estimator_average(nullptr)));
    CHECK(!tollgate_dispatch_estimator_is_precise(nullptr));
    CHECK(tollgate_dispatch_estimator_entries_to_read(nullptr, 1, 1) == 0);
    CHECK(tollgate_dispatch_estimator_to_json(nullptr, json, sizeof json, &length) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(length == 43); /* outputs only on success */
    tollgate_dispatch_estimator_free(nullptr);
    return 0;
}

int test_rates() {
    return rates() || buckets() || estimators();
}
