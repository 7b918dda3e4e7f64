/* One address guesses alice's password, and she can still log in. */
#include <stdio.h>
#include <tollgate.h>

int main() {
    const uint64_t guesser = 0xcb007128, home = 0xc0000211; /* 203.0.113.40 and 192.0.2.17 */
    char error[160] = "";
    tollgate_principal *alice = nullptr;
    tollgate_engine *gate = nullptr;
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_default_quota(config, 10.0, 1.0, nullptr, 0); /* ten new devices an hour */
    tollgate_status status = tollgate_engine_new(config, &gate, error, sizeof error);
    tollgate_config_free(config);
    if (status != TOLLGATE_STATUS_OK || tollgate_intern(gate, "alice", 5, 0, &alice) != TOLLGATE_STATUS_OK) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }

    int admitted = 0;
    for (uint64_t device = 0; device < 1000; device++) {
        uint64_t decision = tollgate_track_from(gate, alice, guesser, device, 0);
        admitted += tollgate_decision_kind(decision) == TOLLGATE_KIND_ADMITTED;
    }
    printf("guesser: %d of 1000 devices admitted\n", admitted);
    uint64_t decision = tollgate_track_from(gate, alice, home, 4711, 0);
    printf("alice: %s\n", tollgate_decision_kind(decision) == TOLLGATE_KIND_ADMITTED ? "welcome" : "refused");

    tollgate_source sources[3];
    size_t count = 0;
    tollgate_list_sources(gate, alice, 0, sources, 3, &count);
    for (size_t i = 0; i < count && i < 3; i++) {
        printf("source %08x: %.0f new devices\n", (unsigned)sources[i].source, sources[i].new_pids);
    }
    tollgate_principal_free(alice);
    tollgate_engine_free(gate);
    return 0;
}
