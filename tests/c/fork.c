/* The child of a fork() uses its parent's engine and filter. Other threads of the parent were in
 * the middle of calls at that moment. */
#define _POSIX_C_SOURCE 200809L
#include <tollgate.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

constexpr int FORKS = 8;
constexpr int THREADS = 4;
constexpr int NEW_PIDS = 10000;
/* The configured rate lets up to one child in a hundred meet a false positive. */
constexpr int MOST_FALSE_POSITIVES = 5;

static tollgate_engine *engine;
static tollgate_bloom_filter *filter;
static tollgate_principal *alice;
static tollgate_bloom_filter *small_filter;
static tollgate_bloom_filter *short_filter;
static char path[64];
static atomic_bool stop;

static uint64_t now_ms() {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* A principal takes its place with its first key. In a full table, that key is refused. */
static bool add_principal(const char *name) {
    tollgate_principal *other = nullptr;
    tollgate_intern(engine, name, strlen(name), now_ms(), &other);
    uint64_t decision = tollgate_track(engine, other, 0, now_ms());
    tollgate_principal_free(other);
    return tollgate_decision_kind(decision) != TOLLGATE_KIND_FAULT;
}

static void *track_new_pids(void *first) {
    uint64_t pid = *(uint64_t *)first;
    char name[32];
    while (!atomic_load(&stop)) {
        tollgate_track(engine, alice, pid, now_ms());
        tollgate_bloom_filter_insert(filter, tollgate_integer(pid));
        snprintf(name, sizeof name, "user %u", (unsigned)(pid % 5000));
        add_principal(name);
        pid++;
    }
    return nullptr;
}

static bool save() {
    return tollgate_bloom_filter_save(small_filter, path, strlen(path), nullptr, 0) == TOLLGATE_STATUS_OK;
}

/* A child must not wait for the save that this thread is making at the fork. */
static void *keep_saving(void *has_failed) {
    while (!atomic_load(&stop)) {
        *(bool *)has_failed |= !save();
    }
    return nullptr;
}

static int count_keys_of_children() {
    int count = 0;
    for (uint64_t key = 0; key < NEW_PIDS; key++) {
        count += tollgate_bloom_filter_contains(filter, tollgate_integer(key));
    }
    return count;
}

/* The forking thread has just read the library's clock. In the child, that clock must go on from
 * there: a key stays for the window of a second, and at most a third longer. */
static bool child_has_the_right_time() {
    const struct timespec pause = {0, 20000000};
    const tollgate_key key = tollgate_text("timed");
    uint64_t before_insert = now_ms();
    tollgate_bloom_filter_insert(short_filter, key);
    uint64_t after_insert = now_ms();
    for (;;) {
        uint64_t before_lookup = now_ms();
        if (!tollgate_bloom_filter_contains(short_filter, key)) {
            return now_ms() - before_insert >= 998;
        }
        if (before_lookup - after_insert > 1340) {
            return false;
        }
        nanosleep(&pause, nullptr);
    }
}

/* Uses new IDs and new names, so that it meets any lock that another thread left behind. */
static int child() {
    char name[32];
    int false_positives = 0;
    alarm(60); /* ends the child if it hangs */
    for (uint64_t pid = 0; pid < NEW_PIDS; pid++) {
        uint64_t now = now_ms();
        tollgate_kind kind = tollgate_decision_kind(tollgate_track(engine, alice, 1000000 + pid, now));
        bool may_be_known = kind == TOLLGATE_KIND_KNOWN && ++false_positives <= MOST_FALSE_POSITIVES;
        if (kind != TOLLGATE_KIND_ADMITTED && !may_be_known) {
            fprintf(stderr, "fork: new ID %u got the kind %d\n", (unsigned)pid, (int)kind);
            return 1;
        }
        if (!tollgate_contains(engine, alice, 1000000 + pid, now)) {
            fprintf(stderr, "fork: ID %u was not recorded\n", (unsigned)pid);
            return 1;
        }
        snprintf(name, sizeof name, "child %u", (unsigned)pid);
        if (!add_principal(name)) {
            return 2;
        }
        tollgate_bloom_filter_insert(filter, tollgate_integer(pid));
    }
    return count_keys_of_children() == NEW_PIDS && save() ? 0 : 3;
}

int main() {
    tollgate_config *config = tollgate_config_new();
    tollgate_config_set_false_positive_rate(config, 1e-6);
    /* Short, so that the threads never fill the memory, however long this takes. */
    tollgate_config_set_window_ms(config, 1000);
    if (tollgate_engine_new(config, &engine, nullptr, 0) != TOLLGATE_STATUS_OK) {
        return 1;
    }
    tollgate_config_free(config);
    tollgate_intern(engine, "alice", 5, now_ms(), &alice);
    /* Its layers are mapped. A child must get a copy of them, and not share them. */
    if (tollgate_bloom_filter_new(1000000, 3600000, 1e-6, &filter, nullptr, 0) != TOLLGATE_STATUS_OK) {
        return 1;
    }
    tollgate_bloom_filter_insert(filter, tollgate_integer(NEW_PIDS));

    bool has_save_failed = false;
    pthread_t saver;
    snprintf(path, sizeof path, "/tmp/tollgate-fork-%ld", (long)getpid());
    tollgate_bloom_filter_new(100, 3600000, 0.01, &small_filter, nullptr, 0);
    tollgate_bloom_filter_new(100, 1000, 1e-6, &short_filter, nullptr, 0);
    pthread_create(&saver, nullptr, keep_saving, &has_save_failed);

    pthread_t threads[THREADS];
    uint64_t first[THREADS];
    for (int i = 0; i < THREADS; i++) {
        first[i] = (uint64_t)(i + 1) << 40;
        pthread_create(&threads[i], nullptr, track_new_pids, &first[i]);
    }
    int passed = 0;
    for (int i = 0; i < FORKS; i++) {
        tollgate_bloom_filter_insert(short_filter, tollgate_integer(0));
        pid_t pid = fork();
        if (pid == 0) {
            _exit(i > 0 || child_has_the_right_time() ? child() : 4);
        }
        int status = -1;
        waitpid(pid, &status, 0);
        if (status == 0) {
            passed++;
        } else {
            printf("fork: child %d ended with status %d%s\n", i, status, WIFSIGNALED(status) ? ": it hung" : "");
        }
    }
    atomic_store(&stop, true);
    for (int i = 0; i < THREADS; i++) {
        pthread_join(threads[i], nullptr);
    }
    pthread_join(saver, nullptr);
    tollgate_bloom_filter_free(small_filter);
    tollgate_bloom_filter_free(short_filter);
    if (has_save_failed || remove(path) != 0) {
        puts("fork: a save of the parent has failed");
        return 1;
    }
    if (count_keys_of_children() > MOST_FALSE_POSITIVES) {
        puts("fork: the parent's filter has keys of a child");
        return 1;
    }
    tollgate_principal_free(alice);
    tollgate_engine_free(engine);
    tollgate_bloom_filter_free(filter);
    if (passed == FORKS) {
        printf("fork: %d checks\n", passed);
    }
    return passed != FORKS;
}
