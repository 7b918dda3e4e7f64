/*
 * Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong.
 * Writes a snapshot with the table of a key limit into the file that its argument names.
 */
#include <stdio.h>
#include <string.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)
#define KIND(decision) tollgate_decision_kind(decision)

int main(int count, char **arguments) {
    tollgate_config *config = tollgate_config_new();
    tollgate_engine *gate = NULL;
    tollgate_snapshot *snapshot;
    tollgate_reason why;
    uint32_t alice = 0, bob = 0;
    uint64_t source = 9, refused = 7, admitted = 0;
    if (count != 2) return 1;
    OK(tollgate_config_set_seed(config, 7));
    OK(tollgate_engine_new(config, &gate, NULL, 0));
    OK(tollgate_set_key_limit(gate, "alice", 5, 1000, 1000));
    OK(tollgate_set_quota(gate, "bob", 3, 1, 1, 1000, NULL, 0));
    OK(tollgate_intern(gate, "alice", 5, 1000, &alice));
    OK(tollgate_intern(gate, "bob", 3, 1000, &bob));

    USE(sizeof why == 1 && TOLLGATE_REASON_NONE == 0 && TOLLGATE_REASON_QUOTA == 1 && TOLLGATE_REASON_KEY_LIMIT == 2);
    USE(TOLLGATE_REASON_MEMORY == 3 && TOLLGATE_REASON_OVERFLOW == 4);

    for (uint64_t key = 1; key <= 1001; key++) admitted += KIND(tollgate_track(gate, alice, key, 1000)) == TOLLGATE_KIND_ADMITTED;
    USE(admitted == 1000);
    why = tollgate_refusal(gate, alice, NULL, 1001, 1000);
    USE(why == TOLLGATE_REASON_KEY_LIMIT);
    USE(tollgate_refusal(gate, alice, &source, 1001, 1000) == TOLLGATE_REASON_KEY_LIMIT);
    USE(tollgate_refusal(gate, alice, NULL, 1, 1000) == TOLLGATE_REASON_NONE);
    USE(tollgate_refusal(NULL, alice, NULL, 1001, 1000) == TOLLGATE_REASON_NONE);
    USE(KIND(tollgate_track(gate, bob, 1, 1000)) == TOLLGATE_KIND_ADMITTED);
    USE(tollgate_refusal(gate, bob, NULL, 2, 1000) == TOLLGATE_REASON_QUOTA);

    USE(tollgate_forget(gate, alice, 500, 1000));
    USE(!tollgate_forget(gate, alice, 500, 1000) && !tollgate_forget(NULL, alice, 1, 1000));
    USE(KIND(tollgate_track(gate, alice, 1001, 1000)) == TOLLGATE_KIND_ADMITTED);
    USE(tollgate_read_refused_for_memory(gate, &refused) == TOLLGATE_STATUS_OK && refused == 0);

    snapshot = tollgate_snapshot_new(gate, 2000);
    OK(tollgate_snapshot_write(snapshot, arguments[1], strlen(arguments[1]), NULL, 0));
    tollgate_snapshot_free(snapshot);
    tollgate_engine_free(gate);
    tollgate_config_free(config);
    return 0;
}
