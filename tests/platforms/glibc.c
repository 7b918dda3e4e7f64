/* The functions of glibc that the JVM needs, and that musl lacks. The agent's library needs none. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

void *__rawmemchr(const void *bytes, int wanted) { return memchr(bytes, wanted, PTRDIFF_MAX); }

cpu_set_t *__sched_cpualloc(size_t count) { return CPU_ALLOC(count); }

void __sched_cpufree(cpu_set_t *set) { CPU_FREE(set); }

char *__strdup(const char *text) { return strdup(text); }

char *__strtok_r(char *text, const char *separators, char **rest) {
    return strtok_r(text, separators, rest);
}

/* musl has one version of each symbol. */
void *dlvsym(void *library, const char *name, const char *version) {
    (void)version;
    return dlsym(library, name);
}

/* 0 means that no memory was given back. */
int malloc_trim(size_t keep) {
    (void)keep;
    return 0;
}
