/*
 * Says what an engine knows that was restored from a snapshot, under each limiter. The answers must
 * stay.
 *
 *   snapshots NAME@TIME...  prints the answers at that time, in milliseconds
 *   snapshots --write DIR   writes snapshots with all that they can hold
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <tollgate.h>

#define NAME(text) text, strlen(text)

enum { MINUTE = 60000, IDS = 3000 };
static const uint64_t start = UINT64_C(1796000000000);

static tollgate_config *settings(uint32_t limiter) {
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_default_quota(config, 100, 0.5, NULL, 0);
    tollgate_config_set_limiter(config, limiter, NULL, 0);
    return config;
}

/* Brings the IDs from `first` to `last`, each from a source. */
static void bring(tollgate_engine *gate, const char *name, uint64_t first, uint64_t last, uint64_t source, int minute) {
    uint64_t now = start + minute * MINUTE;
    uint32_t principal;
    tollgate_intern(gate, NAME(name), now, &principal);
    for (uint64_t id = first; id <= last; id++) tollgate_track_from(gate, principal, source, id, now);
}

/* Whether the engine's time differs from the host's. src/snapshot.rs gives the layout. */
static int has_lead(const tollgate_snapshot *snapshot) {
    enum { LEAD_OFFSET = 28 };
    const uint64_t zero = 0;
    size_t length;
    return memcmp(tollgate_snapshot_bytes(snapshot, &length) + LEAD_OFFSET, &zero, sizeof zero) != 0;
}

static int write_one(const char *directory, const char *name, uint32_t limiter, int set_back) {
    /* A time near the old clock would take the engine back to that clock. */
    const uint64_t taken = start + (set_back ? 55 : 70) * MINUTE;
    char file[4096];
    tollgate_config *config = settings(limiter);
    tollgate_engine *gate = NULL;
    tollgate_snapshot *snapshot;
    tollgate_config_set_seed(config, 7);
    tollgate_config_set_max_principals(config, 4);
    if (tollgate_engine_new(config, &gate, NULL, 0) != TOLLGATE_STATUS_OK) return 1;
    tollgate_set_unlimited(gate, NAME("large"), start);
    tollgate_set_quota(gate, NAME("own quota"), 20, 1, start, NULL, 0);
    bring(gate, "large", 1001, 1010, 0, 0);
    bring(gate, "large", 1, 400, 0, 20);        /* grows, and fills several layers */
    bring(gate, "small, Zo\xc3\xab", 1, 5, 0, 20);
    bring(gate, "own quota", 1, 30, 0, 30);
    bring(gate, "large", 301, 900, 0, 40);      /* some come again, and are recorded again */
    bring(gate, "small, Zo\xc3\xab", 4, 7, 0, 40);
    bring(gate, "large", 801, 1010, 0, 65);     /* the last ones have just been forgotten */
    bring(gate, "shared", 1, 200, 1, 65);       /* a source that floods, and one that does not */
    bring(gate, "shared", 301, 303, 2, 65);
    bring(gate, "one too many", 1, 40, 0, 66);  /* goes to the overflow gate */
    /* The clock loses 20 minutes. The engine follows it after five minutes of calls. */
    for (int minute = 46; set_back && minute <= 51; minute++) tollgate_sweep(gate, start + minute * MINUTE);
    snapshot = tollgate_snapshot_new(gate, taken);
    if (has_lead(snapshot) != set_back) {
        fprintf(stderr, "%s: the snapshot has the wrong lead_ms\n", name);
        return 1;
    }
    snprintf(file, sizeof file, "%s/%s@%" PRIu64 ".tollgate", directory, name, taken);
    return tollgate_snapshot_write(snapshot, NAME(file), NULL, 0) != TOLLGATE_STATUS_OK;
}

/* The numbers of IDs that are known now, and after each quarter of an hour. */
static void known(const tollgate_engine *gate, uint32_t principal, uint64_t now) {
    for (int minute = 0; minute <= 60; minute += 15) {
        int count = 0;
        for (uint64_t id = 1; id <= IDS; id++) count += tollgate_contains(gate, principal, id, now + minute * MINUTE);
        printf(" %d", count);
    }
}

static void answer(const tollgate_engine *gate, const char *name, uint32_t principal, uint64_t now) {
    tollgate_stats stats;
    uint64_t next, other;
    tollgate_read_stats(gate, principal, now, &stats);
    printf("  '%s': known IDs", name);
    known(gate, principal, now);
    printf("; counts %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "; tokens %.3f", stats.known, stats.admitted,
           stats.throttled, stats.re_recorded, stats.ghost_hits, stats.tokens);
    next = tollgate_track(gate, principal, IDS + 1, now);
    other = tollgate_track_from(gate, principal, 3, IDS + 2, now);
    printf("; new IDs %d %d\n", tollgate_decision_kind(next), tollgate_decision_kind(other));
}

static int read_one(const char *file, uint32_t limiter) {
    static const char *const names[] = {"alice", "large", "small, Zo\xc3\xab", "shared", "own quota"};
    char error[4096] = "";
    const char *slash = strrchr(file, '/'), *at = strrchr(file, '@');
    uint64_t now = at ? strtoull(at + 1, NULL, 10) : 0;
    tollgate_config *config = settings(limiter);
    tollgate_engine *gate = NULL;
    tollgate_restored kept;
    printf("%s, limiter %" PRIu32 "\n", slash ? slash + 1 : file, limiter);
    if (tollgate_engine_restore_file(config, NAME(file), now, &gate, &kept, error, sizeof error) != TOLLGATE_STATUS_OK) {
        printf("  %s\n", error);
        return 1;
    }
    printf("  %" PRIu64 " principals and %" PRIu64 " layers, without %" PRIu64 " and %" PRIu64 "\n", kept.principals,
           kept.layers, kept.principals_left_out, kept.layers_left_out);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        uint32_t handles[16], principal = 0;
        size_t count = 0;
        char name[64];
        tollgate_list_principals(gate, handles, 16, &count);
        while (count-- > 0) {
            tollgate_principal_name(gate, handles[count], name, sizeof name, NULL);
            if (strcmp(name, names[i]) == 0) principal = handles[count];
        }
        if (tollgate_is_live(gate, principal)) answer(gate, names[i], principal, now);
    }
    answer(gate, "the overflow gate", TOLLGATE_PRINCIPAL_OVERFLOW, now);
    tollgate_engine_free(gate);
    tollgate_config_free(config);
    return 0;
}

int main(int count, char **arguments) {
    int failed = 0;
    if (count == 3 && strcmp(arguments[1], "--write") == 0) {
        return write_one(arguments[2], "bucket", TOLLGATE_LIMITER_TOKEN_BUCKET, 0) ||
               write_one(arguments[2], "windowed", TOLLGATE_LIMITER_WINDOWED, 0) ||
               write_one(arguments[2], "clock-set-back", TOLLGATE_LIMITER_TOKEN_BUCKET, 1);
    }
    for (int i = 1; i < count; i++) {
        failed |= read_one(arguments[i], TOLLGATE_LIMITER_TOKEN_BUCKET);
        failed |= read_one(arguments[i], TOLLGATE_LIMITER_WINDOWED);
    }
    return failed;
}
