package io.tollgate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code close} frees the memory under a seccomp filter that refuses {@code membarrier}. */
@EnabledOnOs(OS.LINUX)
class SandboxTest {
    /** Loading this library lets only the query of membarrier pass, on the loading thread. */
    private static final String SANDBOX = """
            #include <errno.h>
            #include <linux/filter.h>
            #include <linux/membarrier.h>
            #include <linux/seccomp.h>
            #include <stddef.h>
            #include <stdlib.h>
            #include <sys/prctl.h>
            #include <sys/syscall.h>

            __attribute__((constructor)) static void enter(void) {
                struct sock_filter steps[] = {
                    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
                    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_membarrier, 0, 3),
                    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
                    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, MEMBARRIER_CMD_QUERY, 1, 0),
                    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
                    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
                };
                struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
                if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)) {
                    abort();
                }
            }
            """;

    @Test
    void a_sandbox_before_or_after_the_first_object_keeps_no_later_one(@TempDir Path folder) throws Exception {
        String source = Files.writeString(folder.resolve("sandbox.c"), SANDBOX).toString();
        String library = folder.resolve("libsandbox.so").toString();
        run("cc", "-shared", "-fPIC", source, "-o", library);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String path = System.getProperty("java.class.path");
        for (String when : List.of("before", "after")) {
            run(java, "-Xmx64m", "-XX:TieredStopAtLevel=1", "-cp", path, SandboxTest.class.getName(), library, when);
        }
    }

    private static void run(String... command) throws Exception {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), printed);
    }

    public static void main(String[] arguments) throws Exception {
        if (arguments[1].equals("after")) {
            LayeredBloomFilter.create(10, Duration.ofHours(1), 0.001).close();
        }
        System.load(arguments[0]);
        long[] keys = LongStream.range(0, 50_000).toArray();
        List<LayeredBloomFilter> closed = new ArrayList<>();
        long before = Memory.residentBytes();
        for (int round = 0; round < 20; round++) {
            try (var seen = LayeredBloomFilter.create(20_000_000, Duration.ofHours(1), 0.001)) {
                seen.insertMany(keys);
                closed.add(seen);
            }
        }
        long grown = Memory.residentBytes() - before;
        assertTrue(grown < 100L << 20, () -> "the process has grown by " + grown + " bytes");
        Reference.reachabilityFence(closed);
    }
}
