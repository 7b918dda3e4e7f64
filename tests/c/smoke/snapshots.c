/* Snapshots of an engine, in memory and in a file. */
#include "check.h"

int test_snapshots(void) {
    char error[200] = "";
    tollgate_engine *engine = NULL, *back = NULL;
    tollgate_restored restored;
    tollgate_principal *erin = NULL;
    size_t length = 0;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &engine, NULL, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("erin"), 0, &erin) == TOLLGATE_STATUS_OK);
    for (uint64_t pid = 0; pid < 500; pid++) {
        CHECK(kind(tollgate_track(engine, erin, pid, 0)) <= TOLLGATE_KIND_ADMITTED);
    }
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 1);
    CHECK(snapshot != NULL);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(bytes != NULL && length > 100 && memcmp(bytes, "TOLLGATE", 8) == 0);

    CHECK(tollgate_engine_restore(config, bytes, length, 2, &back, &restored, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    CHECK(restored.principals == 1 && restored.layers >= 1 && restored.layers_left_out == 0);
    tollgate_principal_free(erin);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(back, erin, 499, 2)) == TOLLGATE_KIND_KNOWN);
    tollgate_engine_free(back);

    back = NULL;
    CHECK(tollgate_engine_restore(config, bytes, length - 1, 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_DAMAGED);
    CHECK(back == NULL && strstr(error, "checksum") != NULL);
    CHECK(tollgate_engine_restore(config, NULL, 5, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(config, NULL, 0, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_DAMAGED);
    CHECK(tollgate_engine_restore(config, bytes, length, 2, NULL, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(NULL, bytes, length, 2, &back, NULL, NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);

    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    CHECK(path != NULL);
    CHECK(tollgate_snapshot_write(snapshot, path, strlen(path), error, sizeof error) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    tollgate_principal_free(erin);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_contains(back, erin, 0, 2));
    tollgate_engine_free(back);
    back = NULL;
    CHECK(remove(path) == 0);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, NULL, error, sizeof error) ==
          TOLLGATE_STATUS_IO);
    CHECK(back == NULL && strncmp(error, path, strlen(path)) == 0);
    CHECK(tollgate_snapshot_write(snapshot, NAME("/nowhere/at/all"), error, sizeof error) == TOLLGATE_STATUS_IO);
    CHECK(strncmp(error, "/nowhere/at/all: ", 17) == 0);
    CHECK(tollgate_snapshot_write(NULL, NAME("x"), NULL, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_snapshot_bytes(NULL, &length) == NULL && length == 0);
    CHECK(tollgate_snapshot_bytes(snapshot, NULL) == NULL);
    CHECK(tollgate_snapshot_new(NULL, 0) == NULL);
    tollgate_snapshot_free(snapshot);
    tollgate_snapshot_free(NULL);
    tollgate_principal_free(erin);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    return 0;
}
