/* Uses what is new in tollgate.h. Prints a line for each use: "+ use", or "- use" if it is wrong. */
#include <stdio.h>
#include <tollgate.h>

#define USE(it) printf("%c %s\n", (it) ? '+' : '-', #it)
#define OK(call) USE((call) == TOLLGATE_STATUS_OK)

int main(void) {
    tollgate_config *config = tollgate_config_new();
    tollgate_engine *gate = NULL;
    uint32_t alice = 0, bob = 0;
    uint64_t keys[3] = {1, 2, 3}, decisions[3], limit = 0, wait_ms = 7;
    OK(tollgate_config_set_seed(config, 7));
    OK(tollgate_config_set_default_key_limit(config, 2));
    OK(tollgate_config_set_monotonic_clock(config, true));
    OK(tollgate_engine_new(config, &gate, NULL, 0));
    OK(tollgate_intern(gate, "alice", 5, 1000, &alice));
    OK(tollgate_intern(gate, "bob", 3, 1000, &bob));

    /* Snapshots hold such keys, so the hash must stay. */
    USE(tollgate_key_of(gate, "a key", 5) == UINT64_C(2832980885504960113));
    USE(tollgate_key_of(NULL, "a key", 5) == 0);

    OK(tollgate_track_many(gate, alice, keys, 3, 1000, decisions));
    USE(tollgate_decision_kind(decisions[1]) == TOLLGATE_KIND_ADMITTED);
    USE(tollgate_decision_kind(decisions[2]) == TOLLGATE_KIND_THROTTLED);
    OK(tollgate_track_many(gate, alice, NULL, 0, 1000, NULL));
    USE(tollgate_track_many(gate, alice, keys, 2, 1000, keys + 1) == TOLLGATE_STATUS_OUT_OF_RANGE);

    OK(tollgate_set_key_limit(gate, "alice", 5, 3, 1000));
    USE(tollgate_read_key_limit(gate, alice, &limit) == TOLLGATE_STATUS_OK && limit == 3);
    keys[1] = 2;
    keys[2] = 3;
    OK(tollgate_track_many_from(gate, alice, 9, keys, 3, 1000, keys));
    USE(tollgate_decision_kind(keys[1]) == TOLLGATE_KIND_KNOWN);
    USE(tollgate_decision_kind(keys[2]) == TOLLGATE_KIND_ADMITTED);
    OK(tollgate_clear_key_limit(gate, "alice", 5, 1000));
    USE(tollgate_read_key_limit(gate, alice, &limit) == TOLLGATE_STATUS_OK && limit == 2);
    OK(tollgate_set_default_key_limit(gate, TOLLGATE_NO_KEY_LIMIT, 1000));
    USE(tollgate_read_key_limit(gate, alice, &limit) == TOLLGATE_STATUS_OK && limit == UINT64_MAX);

    OK(tollgate_set_quota(gate, "bob", 3, 1, 1, 1000, NULL, 0));
    USE(tollgate_wait_ms(gate, bob, 0, 1000, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);
    USE(tollgate_wait_ms(gate, bob, 5, 1000, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms > 0);
    USE(tollgate_wait_ms_from(gate, bob, 9, 0, 1000, &wait_ms) == TOLLGATE_STATUS_OK && wait_ms == 0);
    tollgate_engine_free(gate);
    tollgate_config_free(config);
    return 0;
}
