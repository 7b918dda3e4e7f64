/* The Bloom filter. */
#include "check.h"

static int a_bloom_filter() {
    char error[160];
    tollgate_bloom_filter *filter = nullptr;
    CHECK(tollgate_bloom_filter_new(0, HOUR, 0.001, &filter, error, sizeof error) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(filter == nullptr && strcmp(error, "expected_keys = 0: must be 1 to 10000000000") == 0);
    CHECK(tollgate_bloom_filter_new(100, HOUR, 0.001, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_bloom_filter_new(100, HOUR, 1e-6, &filter, nullptr, 0) == TOLLGATE_STATUS_OK);

    CHECK(tollgate_bloom_filter_insert(filter, tollgate_text("7")));
    CHECK(!tollgate_bloom_filter_insert(filter, tollgate_bytes("78", 1)));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_integer(7)));
    /* NULL is the empty string, and never an integer. */
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_bytes(nullptr, 0)));
    CHECK(tollgate_bloom_filter_contains(filter, tollgate_text("")));
    CHECK(tollgate_bloom_filter_contains(filter, tollgate_text(nullptr)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_integer(0)));
    CHECK(tollgate_bloom_filter_insert(filter, tollgate_bytes(nullptr, 7)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_bytes(nullptr, 7)));
    CHECK(!tollgate_bloom_filter_contains(filter, tollgate_bytes("7", SIZE_MAX)));
    tollgate_bloom_filter_free(filter);
    tollgate_bloom_filter_free(nullptr);
    return 0;
}

static int many_keys_of_a_filter() {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER, range = TOLLGATE_STATUS_OUT_OF_RANGE;
    tollgate_key keys[300];
    bool answers[301] = {false};
    tollgate_bloom_filter *filter = nullptr;
    CHECK(tollgate_bloom_filter_new(100000, HOUR, 1e-6, &filter, nullptr, 0) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n < 300; n++) {
        keys[n] = n % 3 == 0 ? tollgate_text("again") : tollgate_integer(n);
    }
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 300, answers) == TOLLGATE_STATUS_OK);
    for (size_t n = 0; n <= 300; n++) {
        CHECK(answers[n] == (n == 0 || n % 3 != 0));
    }
    CHECK(tollgate_bloom_filter_insert_many(filter, nullptr, 0, nullptr) == TOLLGATE_STATUS_OK);

    keys[0] = tollgate_text("never inserted");
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 1, nullptr) == null);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, SIZE_MAX / 4, answers) == range);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 2, (bool *)&keys[1]) == range);
    CHECK(tollgate_bloom_filter_contains_many(filter, nullptr, 1, answers) == null && !answers[0]);
    CHECK(tollgate_bloom_filter_insert_many(nullptr, keys, 1, answers) == null && answers[0]);
    keys[299] = tollgate_bytes(nullptr, 1);
    CHECK(tollgate_bloom_filter_insert_many(filter, keys, 300, answers) == null && answers[3]);
    CHECK(tollgate_bloom_filter_contains_many(filter, keys, 2, answers) == TOLLGATE_STATUS_OK);
    CHECK(!answers[0] && answers[1] && tollgate_bloom_filter_estimated_keys(filter) == 201);
    tollgate_bloom_filter_free(filter);
    return 0;
}

/* tests/c/small_stack.c has restores that succeed. */
static int failed_restores_of_a_filter() {
    const tollgate_status null = TOLLGATE_STATUS_NULL_POINTER;
    tollgate_bloom_filter *filter = nullptr;
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, nullptr, nullptr, nullptr, 1, &filter, nullptr, 0) == null);
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, nullptr, nullptr, nullptr, 0, nullptr, nullptr, 0) == null);
    CHECK(tollgate_bloom_filter_restore(1, HOUR, 0.1, 0, nullptr, nullptr, nullptr, 0, &filter, nullptr, 0) ==
          TOLLGATE_STATUS_DAMAGED);
    CHECK(tollgate_bloom_filter_restore_file(1, HOUR, 0.1, 0, nullptr, nullptr, nullptr, 1, &filter, nullptr,
        0) == null);
    CHECK(filter == nullptr && tollgate_bloom_filter_save(nullptr, nullptr, 0, nullptr, 0) == null);
    CHECK(tollgate_bloom_filter_snapshot_new(nullptr) == nullptr && tollgate_bloom_filter_estimated_keys(nullptr) == 0);
    return 0;
}

int test_filter() {
    return a_bloom_filter() || many_keys_of_a_filter() || failed_restores_of_a_filter();
}
