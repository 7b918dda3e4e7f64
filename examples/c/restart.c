/* Remembers logins across a restart: run it twice. */
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <tollgate.h>
#include <unistd.h>

constexpr char PATH[] = "logins.tollgate"; /* contains the hash seed: keep it private */

/* Snapshots need a clock that continues across the restart. */
static uint64_t now_ms() {
    struct timespec now;
    timespec_get(&now, TIME_UTC);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

int main() {
    char error[512] = "";
    tollgate_principal *alice = nullptr;
    tollgate_engine *gate = nullptr;
    tollgate_restored restored;
    tollgate_config *config = tollgate_config_new();

    tollgate_status status;
    if (access(PATH, F_OK) != 0) {
        status = tollgate_engine_new(config, &gate, error, sizeof error);
    } else {
        /* A damaged file is an error, and stays as it is. */
        status = tollgate_engine_restore_file(config, PATH, strlen(PATH), now_ms(), &gate, &restored, error,
                                              sizeof error);
        if (status == TOLLGATE_STATUS_OK) {
            printf("restored %d users\n", (int)restored.principals);
        }
    }
    tollgate_config_free(config);
    if (status != TOLLGATE_STATUS_OK) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    tollgate_sweep(gate, now_ms()); /* drops idle users; services also do this every few minutes */
    if (tollgate_intern(gate, "alice", 5, now_ms(), &alice) == TOLLGATE_STATUS_OK) {
        uint64_t decision = tollgate_track(gate, alice, 4711, now_ms());
        puts(tollgate_decision_kind(decision) == TOLLGATE_KIND_KNOWN ? "known" : "new");
        tollgate_principal_free(alice);
    }

    /* Services also do this every few minutes. The file is replaced completely or not at all. */
    status = tollgate_engine_save(gate, PATH, strlen(PATH), now_ms(), error, sizeof error);
    if (status != TOLLGATE_STATUS_OK) {
        fprintf(stderr, "%s\n", error);
    }
    tollgate_engine_free(gate);
    return status == TOLLGATE_STATUS_OK ? 0 : 1;
}
