package io.tollgate.kafka.admit.seen;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/**
 * Allocates direct buffers, which lie outside the heap. Kafka's sockets need direct memory too, and
 * the JVM limits the total.
 */
final class DirectMemory {
    /**
     * Whether an allocation has failed. If so, no further one is tried, because each failure costs
     * a full garbage collection and half a second.
     */
    private volatile boolean hasFailed;

    /**
     * Returns the bytes of direct memory to assume for this JVM: the heap's size, or
     * {@code -XX:MaxDirectMemorySize} if that is lower.
     */
    static long limit(long heapBytes) {
        try {
            HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            long option = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
            return option > 0 ? Math.min(option, heapBytes) : heapBytes;
        } catch (RuntimeException | LinkageError notHotSpot) {
            return heapBytes;
        }
    }

    /**
     * Returns a zeroed direct buffer of {@code bytes} bytes. Returns null if the JVM is out of
     * direct memory, or was at an earlier call.
     */
    LongBuffer allocate(int bytes) {
        if (hasFailed) {
            return null;
        }
        try {
            return ByteBuffer.allocateDirect(bytes)
                    .order(ByteOrder.nativeOrder())
                    .asLongBuffer();
        } catch (OutOfMemoryError e) {
            hasFailed = true;
            return null;
        }
    }
}
