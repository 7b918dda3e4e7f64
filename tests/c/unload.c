/* Unloads the library while threads that have used it live on. */
#include <tollgate.h>

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>

constexpr int THREADS = 4;

static void *library;
static pthread_barrier_t used, unloaded;

#define CALL(name) ((typeof(name) *)dlsym(library, #name))

static void *use(void *admitted) {
    tollgate_config *config = CALL(tollgate_config_new)();
    tollgate_engine *engine = nullptr;
    tollgate_principal *alice = nullptr;
    CALL(tollgate_engine_new)(config, &engine, nullptr, 0);
    CALL(tollgate_intern)(engine, "alice", 5, 1, &alice);
    for (uint64_t pid = 0; pid < 5000; pid++) {
        *(int *)admitted += CALL(tollgate_track)(engine, alice, pid, pid) == TOLLGATE_KIND_ADMITTED;
    }
    CALL(tollgate_principal_free)(alice);
    CALL(tollgate_engine_free)(engine);
    CALL(tollgate_config_free)(config);
    pthread_barrier_wait(&used);
    pthread_barrier_wait(&unloaded);
    return nullptr;
}

int main(int argc, char **argv) {
    pthread_t threads[THREADS];
    int admitted[THREADS] = {}, checks = 0;
    library = argc == 2 ? dlopen(argv[1], RTLD_NOW | RTLD_LOCAL) : nullptr;
    if (library == nullptr) {
        fputs("usage: unload LIBRARY\n", stderr);
        return 2;
    }
    pthread_barrier_init(&used, nullptr, THREADS + 1);
    pthread_barrier_init(&unloaded, nullptr, THREADS + 1);
    for (int i = 0; i < THREADS; i++) {
        pthread_create(&threads[i], nullptr, use, &admitted[i]);
    }
    pthread_barrier_wait(&used);
    dlclose(library);
    pthread_barrier_wait(&unloaded);
    for (int i = 0; i < THREADS; i++) {
        pthread_join(threads[i], nullptr);
        checks += admitted[i] > 4900; /* a few may be false positives */
    }
    printf("unload: %d checks\n", checks);
    return checks != THREADS;
}
