package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot or a restore for which there is no memory says so, and the JVM goes on. */
@EnabledOnOs(OS.LINUX)
class NoMemoryTest {
    /** Each takes several mebibytes. Together they exceed what malloc keeps in reserve. */
    private static final int PRINCIPALS = 10;

    private static final long SPARE_BYTES = 16 << 20;

    @Test
    void a_full_heap_and_a_full_system_are_named_and_cost_no_key(@TempDir Path folder) throws Exception {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx32m",
                        "-XX:+UseSerialGC",
                        "-Xint",
                        "-cp",
                        System.getProperty("java.class.path"),
                        NoMemoryTest.class.getName(),
                        folder.resolve("snapshot").toString())
                .redirectErrorStream(true)
                .start();
        String printed = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, jvm.waitFor(), printed);
    }

    public static void main(String[] arguments) throws Exception {
        Path file = Path.of(arguments[0]);
        TollgateConfig config = TollgateConfig.builder()
                .falsePositiveRate(1e-6)
                .maxMemoryBytes(1 << 30)
                .build();
        Tollgate gate = Tollgate.create(config);
        Principal last = null;
        long[] keys = new long[1_000];
        long[] decisions = new long[keys.length];
        for (int i = 0; i < PRINCIPALS; i++) {
            last = gate.intern("tenant-" + i, 0);
            for (long first = 0; first < 1_000_000; first += keys.length) {
                for (int place = 0; place < keys.length; place++) {
                    keys[place] = first + place;
                }
                gate.trackMany(last, keys, 0, decisions);
            }
        }

        assertSays("the heap has no room", assertThrows(OutOfMemoryError.class, () -> gate.snapshot(0)));
        gate.writeSnapshot(file, 0);
        long written = Files.size(file);

        limitTheAddressSpace();
        assertSays("not enough memory", assertThrows(OutOfMemoryError.class, () -> gate.snapshot(0)));
        assertSays("not enough memory", assertThrows(IOException.class, () -> gate.writeSnapshot(file, 0)));
        assertSays("not enough memory", assertThrows(IOException.class, () -> Tollgate.restoreFile(config, file, 0)));
        assertEquals(written, Files.size(file));
        assertTrue(gate.contains(last, 7, 0));
    }

    private static void assertSays(String cause, Throwable thrown) {
        assertTrue(thrown.getMessage().contains(cause), thrown.getMessage());
    }

    private static void limitTheAddressSpace() throws Exception {
        // The first child process starts a thread, which reserves memory.
        new ProcessBuilder("true").start().waitFor();
        String line = Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(one -> one.startsWith("VmSize:"))
                .findFirst()
                .orElseThrow();
        long limit = Long.parseLong(line.replaceAll("\\D", "")) * 1024 + SPARE_BYTES;
        String self = "--pid=" + ProcessHandle.current().pid();
        assertEquals(
                0, new ProcessBuilder("prlimit", self, "--as=" + limit).start().waitFor());
    }
}
