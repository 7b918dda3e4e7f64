package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tollgate.kafka.store.block.DamagedException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Random;

/** Damages bytes, and watches a reader on them. */
public final class Damage {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    public interface Reader {
        void read() throws IOException;
    }

    private Damage() {}

    /** Returns a damaged copy of the bytes. The bytes before the given position are unchanged. */
    public static byte[] to(byte[] bytes, int from, Random random) {
        byte[] damaged = bytes.clone();
        while (Arrays.equals(bytes, damaged)) {
            // Counts and lengths come early.
            int at = random.nextInt(from, random.nextBoolean() ? bytes.length : Math.min(bytes.length, from + 20));
            int end = Math.min(bytes.length, at + random.nextInt(1, 12));
            switch (random.nextInt(5)) {
                case 0 -> damaged[at] ^= (byte) (1 << random.nextInt(8));
                case 1 -> damaged[at] = (byte) random.nextInt();
                case 2 -> Arrays.fill(damaged, at, end, (byte) (random.nextBoolean() ? 0xff : 0x7f));
                case 3 -> damaged = Arrays.copyOf(bytes, at);
                default -> damaged = Arrays.copyOf(bytes, bytes.length + end - at);
            }
        }
        return damaged;
    }

    /**
     * Runs the reader, and returns whether it has detected damage. Fails if the reader allocates
     * more than {@code maxBytes}, or throws anything but a DamagedException.
     */
    public static boolean isFound(long maxBytes, Reader reader) throws IOException {
        long before = THREADS.getCurrentThreadAllocatedBytes();
        boolean isFound = false;
        try {
            reader.read();
        } catch (DamagedException e) {
            isFound = true;
        }
        long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
        assertTrue(allocated <= maxBytes, () -> allocated + " bytes were allocated");
        return isFound;
    }
}
