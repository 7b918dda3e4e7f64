/* Snapshots of an engine, in memory and in a file. */
#include "check.h"

/* A timer has taken its snapshot, and then a shutdown saves a new limit first. */
static int an_older_snapshot_does_not_replace_a_newer_one(bool is_saved) {
    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    const size_t length = strlen(path);
    char error[4096] = "", other[4096];
    uint64_t limit = 1;
    tollgate_principal *blocked = nullptr;
    tollgate_engine *engine = twin(true, 100.0), *back = nullptr;
    tollgate_config *config = tollgate_config_new();
    tollgate_snapshot *older = tollgate_snapshot_new(engine, 0);
    CHECK(tollgate_snapshot_write(older, path, length, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_snapshot_write(older, path, length, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_set_key_limit(engine, NAME("blocked"), 0, 0) == TOLLGATE_STATUS_OK);
    tollgate_snapshot *newer = tollgate_snapshot_new(engine, 0);
    CHECK((is_saved ? tollgate_engine_save(engine, path, length, 0, nullptr, 0)
                    : tollgate_snapshot_write(newer, path, length, nullptr, 0)) == TOLLGATE_STATUS_OK);
    tollgate_snapshot_free(newer);

    CHECK(tollgate_snapshot_write(older, path, length, error, sizeof error) == TOLLGATE_STATUS_IO);
    CHECK(strstr(error, "a newer snapshot") != nullptr);
    CHECK(tollgate_engine_restore_file(config, path, length, 0, &back, nullptr, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(back, NAME("blocked"), 0, &blocked) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_read_key_limit(back, blocked, &limit) == TOLLGATE_STATUS_OK && limit == 0);

    CHECK(snprintf(other, sizeof other, "%s.older", path) < (int)sizeof other);
    CHECK(tollgate_snapshot_write(older, other, strlen(other), nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(remove(other) == 0 && remove(path) == 0);
    CHECK(tollgate_engine_save(nullptr, path, length, 0, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_save(engine, NAME("/nowhere/at/all"), 0, nullptr, 0) == TOLLGATE_STATUS_IO);
    tollgate_snapshot_free(older);
    tollgate_principal_free(blocked);
    tollgate_engine_free(back);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    return 0;
}

static int in_memory_and_in_a_file() {
    char error[200] = "";
    tollgate_engine *engine = nullptr, *back = nullptr;
    tollgate_restored restored;
    tollgate_principal *erin = nullptr;
    size_t length = 0;
    tollgate_config *config = tollgate_config_new();
    CHECK(tollgate_engine_new(config, &engine, nullptr, 0) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_intern(engine, NAME("erin"), 0, &erin) == TOLLGATE_STATUS_OK);
    for (uint64_t pid = 0; pid < 500; pid++) {
        CHECK(kind(tollgate_track(engine, erin, pid, 0)) <= TOLLGATE_KIND_ADMITTED);
    }
    tollgate_snapshot *snapshot = tollgate_snapshot_new(engine, 1);
    CHECK(snapshot != nullptr);
    const uint8_t *bytes = tollgate_snapshot_bytes(snapshot, &length);
    CHECK(bytes != nullptr && length > 100 && memcmp(bytes, "TOLLGATE", 8) == 0);

    CHECK(tollgate_engine_restore(config, bytes, length, 2, &back, &restored, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    CHECK(restored.principals == 1 && restored.layers >= 1 && restored.layers_left_out == 0);
    CHECK(restored.keys_left_out == 0);
    tollgate_principal_free(erin);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(kind(tollgate_track(back, erin, 499, 2)) == TOLLGATE_KIND_KNOWN);
    tollgate_engine_free(back);

    back = nullptr;
    CHECK(tollgate_engine_restore(config, bytes, length - 1, 2, &back, nullptr, error, sizeof error) ==
          TOLLGATE_STATUS_DAMAGED);
    CHECK(back == nullptr && strstr(error, "checksum") != nullptr);
    CHECK(tollgate_engine_restore(config, nullptr, 5, 2, &back, nullptr, nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(config, nullptr, 0, 2, &back, nullptr, nullptr, 0) == TOLLGATE_STATUS_DAMAGED);
    CHECK(tollgate_engine_restore(config, bytes, length, 2, nullptr, nullptr, nullptr,
        0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_engine_restore(nullptr, bytes, length, 2, &back, nullptr, nullptr,
        0) == TOLLGATE_STATUS_NULL_POINTER);

    const char *path = getenv("TOLLGATE_SMOKE_FILE");
    CHECK(path != nullptr);
    CHECK(tollgate_snapshot_write(snapshot, path, strlen(path), error, sizeof error) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, nullptr, error, sizeof error) ==
          TOLLGATE_STATUS_OK);
    tollgate_principal_free(erin);
    CHECK(tollgate_intern(back, NAME("erin"), 2, &erin) == TOLLGATE_STATUS_OK);
    CHECK(tollgate_contains(back, erin, 0, 2));
    tollgate_engine_free(back);
    back = nullptr;
    CHECK(remove(path) == 0);
    CHECK(tollgate_engine_restore_file(config, path, strlen(path), 2, &back, nullptr, error, sizeof error) ==
          TOLLGATE_STATUS_IO);
    CHECK(back == nullptr && strncmp(error, path, strlen(path)) == 0);
    CHECK(tollgate_snapshot_write(snapshot, NAME("/nowhere/at/all"), error, sizeof error) == TOLLGATE_STATUS_IO);
    CHECK(strncmp(error, "/nowhere/at/all: ", 17) == 0);
    CHECK(tollgate_snapshot_write(nullptr, NAME("x"), nullptr, 0) == TOLLGATE_STATUS_NULL_POINTER);
    CHECK(tollgate_snapshot_bytes(nullptr, &length) == nullptr && length == 0);
    CHECK(tollgate_snapshot_bytes(snapshot, nullptr) == nullptr);
    CHECK(tollgate_snapshot_new(nullptr, 0) == nullptr);
    tollgate_snapshot_free(snapshot);
    tollgate_snapshot_free(nullptr);
    tollgate_principal_free(erin);
    tollgate_engine_free(engine);
    tollgate_config_free(config);
    return 0;
}

int test_snapshots() {
    return in_memory_and_in_a_file() || an_older_snapshot_does_not_replace_a_newer_one(false) ||
           an_older_snapshot_does_not_replace_a_newer_one(true);
}
