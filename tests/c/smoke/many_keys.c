/* The calls that give an engine many keys at once. */
#include "check.h"

/* The keys repeat within a call and between calls, and in the end the quota is used up. */
static int many_keys_are_answered_like_single_ones(bool has_source, bool in_place) {
    static const size_t counts[] = {0, 1, 63, 64, 65, 127, 128, 129, 1000};
    static uint64_t keys[1001], apart[1001], expected[1000];
    uint64_t *decisions = in_place ? keys : apart;
    int kinds[256] = {};
    tollgate_principal *of_single = nullptr, *of_many = nullptr;
    tollgate_engine *single = twin(true, 300.0);
    tollgate_engine *many = twin(true, 300.0);
    CHECK(tollgate_intern(single, NAME("alice"), 0, &of_single) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(many, NAME("alice"), 0, &of_many) == TOLLGATE_STATUS_OK);
    for (size_t call = 0; call < sizeof counts / sizeof *counts; call++) {
        const size_t count = counts[call];
        const uint64_t now = 1000 * call, source = call % 2;
        for (size_t i = 0; i < count; i++) {
            keys[i] = (i * i + call) % 1499;
            expected[i] = has_source ? tollgate_track_from(single, of_single, source, keys[i], now)
                                     : tollgate_track(single, of_single, keys[i], now);
            kinds[kind(expected[i])]++;
        }
        decisions[count] = 77;
        tollgate_status status = has_source
                                     ? tollgate_track_many_from(many, of_many, source, keys, count, now, decisions)
                                     : tollgate_track_many(many, of_many, keys, count, now, decisions);
        CHECK(status == TOLLGATE_STATUS_OK);
        CHECK(memcmp(decisions, expected, count * sizeof *expected) == 0);
        CHECK(decisions[count] == 77);
    }
    CHECK(kinds[TOLLGATE_KIND_KNOWN] > 0 && kinds[TOLLGATE_KIND_ADMITTED] > 0 && kinds[TOLLGATE_KIND_THROTTLED] > 0);
    tollgate_principal_free(of_single);
    tollgate_principal_free(of_many);
    tollgate_engine_free(single);
    tollgate_engine_free(many);
    return 0;
}

static int many_keys_with_bad_arguments() {
    uint64_t keys[4] = {1, 2, 3, 4}, decisions[2] = {77, 77};
    tollgate_principal *alice = nullptr;
    tollgate_stats stats;
    tollgate_engine *engine = twin(true, 300.0);
    CHECK(tollgate_intern(engine, NAME("alice"), 0, &alice) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_track_many(engine, alice, nullptr, 0, 0, nullptr) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, nullptr) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_track_many(engine, alice, keys, (size_t)-1, 0, decisions) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(decisions[0] == 77);
    CHECK(tollgate_track_many(engine, alice, nullptr, 1, 0, decisions) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(kind(decisions[0]) == TOLLGATE_KIND_FAULT && decisions[1] == 77);
    CHECK(tollgate_track_many_from(nullptr, alice, 7, keys, 2, 0, decisions) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(kind(decisions[1]) == TOLLGATE_KIND_FAULT);
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, keys + 1) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_track_many(engine, alice, keys + 1, 2, 0, keys) == TOLLGATE_STATUS_OUT_OF_RANGE);
    CHECK(tollgate_read_stats(engine, alice, 0, &stats) == TOLLGATE_STATUS_OK);
    CHECK(stats.admitted == 0);
    /* Arrays that only touch each other do not overlap. */
    CHECK(tollgate_track_many(engine, alice, keys, 2, 0, keys + 2) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_sweep(engine, 3 * HOUR) == 1);
    /* The failures above have written decisions over the keys. */
    keys[0] = 1;
    keys[1] = 2;
    CHECK(tollgate_track_many(engine, alice, keys, 2, 3 * HOUR, decisions) == TOLLGATE_STATUS_OK);
    CHECK(kind(decisions[0]) == TOLLGATE_KIND_ADMITTED && kind(decisions[1]) == TOLLGATE_KIND_ADMITTED);
    CHECK(tollgate_track_many(engine, nullptr, keys, 2, 3 * HOUR, decisions) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(kind(decisions[0]) == TOLLGATE_KIND_FAULT && kind(decisions[1]) == TOLLGATE_KIND_FAULT);
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    return 0;
}

int test_many_keys() {
    return many_keys_are_answered_like_single_ones(false, false) ||
           many_keys_are_answered_like_single_ones(false, true) ||
           many_keys_are_answered_like_single_ones(true, false) ||
           many_keys_are_answered_like_single_ones(true, true) || many_keys_with_bad_arguments();
}
