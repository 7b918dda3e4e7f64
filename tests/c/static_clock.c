/* In a statically linked program, the default clock does not enter the kernel. */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <tollgate.h>
#include <unistd.h>

static int checks;

#define CHECK(condition)                                                \
    do {                                                                \
        checks++;                                                       \
        if (!(condition)) {                                             \
            fprintf(stderr, "line %d: %s\n", __LINE__, #condition);     \
            exit(1);                                                    \
        }                                                               \
    } while (0)

static void let_the_system_call_for_the_time_fail() {
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_clock_gettime, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {.len = sizeof rules / sizeof *rules, .filter = rules};
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
    CHECK(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0);
}

int main() {
    struct timespec now;
    let_the_system_call_for_the_time_fail();
    CHECK(syscall(SYS_clock_gettime, CLOCK_BOOTTIME, &now) != 0);
    /* This fails on a machine whose clock source has no vDSO. */
    CHECK(clock_gettime(CLOCK_BOOTTIME, &now) == 0);

    tollgate_bloom_filter *seen = nullptr;
    CHECK(tollgate_bloom_filter_new(1000, 3'600'000, 0.001, &seen, nullptr, 0) == TOLLGATE_STATUS_OK);
    for (uint64_t key = 0; key < 5; key++) {
        /* After a millisecond, each call asks the system for the time. */
        CHECK(usleep(2000) == 0);
        CHECK(tollgate_bloom_filter_insert(seen, tollgate_integer(key)));
        CHECK(tollgate_bloom_filter_contains(seen, tollgate_integer(key)));
    }
    tollgate_bloom_filter_free(seen);
    printf("clock: %d checks\n", checks);
}
