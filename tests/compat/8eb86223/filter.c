/*
 * Writes a filter's file to the path in its argument. Only `run --record` runs it. The uses in each
 * language restore the file with the same settings, two seconds later by their own clock.
 */
#include <assert.h>
#include <string.h>
#include <tollgate.h>

#define SAVED_MS 1796004200000
#define MINUTE_MS 60000

static uint64_t now_ms;

static uint64_t read_clock(void *context) { return *(uint64_t *)context; }

static void insert(const tollgate_bloom_filter *filter, uint64_t from, uint64_t to, uint64_t minutes_ago) {
    now_ms = SAVED_MS - minutes_ago * MINUTE_MS;
    for (uint64_t key = from; key < to; key++) tollgate_bloom_filter_insert(filter, tollgate_integer(key));
}

int main(int count, char **arguments) {
    tollgate_bloom_filter *filter = NULL;
    assert(count == 2);
    tollgate_bloom_filter_new_with(300, 60 * MINUTE_MS, 0.000001, 1 << 20, read_clock, &now_ms, &filter, NULL, 0);

    /* A flood overflows the memory. Only the count of its lost keys is left in the file. */
    insert(filter, 1000000, 1200000, 600);
    assert(tollgate_bloom_filter_lost_keys(filter) > 0);
    /* The first 64 keys are in the exact set, each with its own time. */
    insert(filter, 0, 32, 70);
    insert(filter, 32, 64, 55);
    /* These take several layers. */
    insert(filter, 64, 1000, 30);
    /* Keys of the set and of a layer come again, beside new ones. */
    insert(filter, 60, 100, 0);
    insert(filter, 1000, 1100, 0);
    assert(tollgate_bloom_filter_insert(filter, tollgate_integer(UINT64_MAX)));
    assert(tollgate_bloom_filter_insert(filter, tollgate_text("zoë")));
    assert(tollgate_bloom_filter_insert(filter, tollgate_bytes("\300\0\2\1", 4)));
    return tollgate_bloom_filter_save(filter, arguments[1], strlen(arguments[1]), NULL, 0) != TOLLGATE_STATUS_OK;
}
