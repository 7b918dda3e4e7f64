package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures heap allocation and the size of the process. */
final class Memory {
    private Memory() {}

    /**
     * The bytes that a call allocates. It is the minimum of several runs, because the JVM itself
     * sometimes allocates a few hundred bytes on the thread.
     */
    static long allocated(Runnable call) {
        long least = Long.MAX_VALUE;
        for (int run = 0; run < 5 && least > 0; run++) {
            least = Math.min(least, allocatedOnce(call));
        }
        return least;
    }

    private static long allocatedOnce(Runnable call) {
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        assertTrue(threads.isThreadAllocatedMemorySupported() && threads.isThreadAllocatedMemoryEnabled());
        long id = Thread.currentThread().getId();
        threads.getThreadAllocatedBytes(id);
        long before = threads.getThreadAllocatedBytes(id);
        call.run();
        return threads.getThreadAllocatedBytes(id) - before;
    }

    static long residentBytes() throws Exception {
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1024)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Waits until the process has grown by at most {@code enough} bytes, or for 5 s.
     *
     * @return how much it has grown
     */
    static long grownSince(long before, long enough) throws Exception {
        // A new object frees those that the collector has found.
        long grown = Long.MAX_VALUE;
        for (int tries = 0; tries < 50 && grown > enough; tries++) {
            System.gc();
            Thread.sleep(100);
            DispatchEstimator.create(false).close();
            grown = residentBytes() - before;
        }
        return grown;
    }
}
