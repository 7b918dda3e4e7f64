package io.tollgate.kafka.seen;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/** Buffers outside the heap. Kafka's sockets need such memory, too, and the JVM limits the sum. */
final class DirectMemory {
    /** A failure costs a full collection and half a second, so there is no second one. */
    private volatile boolean hasFailed;

    /** The heap's size, unless -XX:MaxDirectMemorySize is lower. */
    static long limit(long heapBytes) {
        try {
            HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            long option = Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
            return option > 0 ? Math.min(option, heapBytes) : heapBytes;
        } catch (RuntimeException | LinkageError notHotSpot) {
            return heapBytes;
        }
    }

    /** @return null if the JVM has no more */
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
