package io.tollgate.kafka.keep.load;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Policy;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Allocates the log cleaner's deduplication buffers early, while a flood of entries loads, and
 * later hands them to the cleaner.
 *
 * <p>Kafka allocates them after the logs have loaded, each in one piece. By then a small heap may
 * have no such piece left although most of it is free, because G1 does not move large objects.
 *
 * <p>A broker without a flood gets no early buffers, because the recovery of a log with large
 * messages may need that memory.
 *
 * <p>This class holds the buffers by soft references, so that the collector can free them if a load
 * needs the memory, or if no cleaner takes them.
 *
 * <p>During startup, soft references are too weak, because G1 also clears them when mere garbage
 * fills the heap. So if the heap is large enough, the buffers are <i>pinned</i> by strong
 * references until startup is over.
 */
public final class CleanerBuffer {
    private final Jvm jvm;
    private final Supplier<Policy> policyInForce;
    private final LongSupplier stockBytes;

    @GuardedBy("this")
    private final Deque<Reference<ByteBuffer>> held = new ArrayDeque<>();
    /** Strong references to the allocated buffers. Empty if they are not pinned. */
    @GuardedBy("this")
    private final Deque<ByteBuffer> pinned = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean isExpected;
    /** Whether the buffers were already allocated, by this class or by the cleaner. */
    @GuardedBy("this")
    private boolean isSettled;

    /**
     * Creates an instance that has no buffers yet.
     *
     * @param stockBytes returns the bytes that producer state would take if nothing were packed
     */
    public CleanerBuffer(Jvm jvm, Supplier<Policy> policyInForce, LongSupplier stockBytes) {
        this.jvm = jvm;
        this.policyInForce = policyInForce;
        this.stockBytes = stockBytes;
    }

    /**
     * Notes that this Kafka version's cleaner is hooked, and will call {@link #take}. Without that,
     * no buffer is allocated.
     */
    public synchronized void expectCleaner() {
        isExpected = true;
    }

    /**
     * Allocates the buffers when it finds that a flood is loading, which means that the entries
     * would exceed the heap budget if none were packed. Call it whenever a loading log has gained
     * entries.
     */
    public synchronized void hold() {
        Policy policy = policyInForce.get();
        boolean mayHold = isExpected && !isSettled && policy.allows(Capability.PACK);
        if (mayHold && stockBytes.getAsLong() > policy.loadLimits().budget()) {
            isSettled = true;
            KafkaLimits kafka = policy.kafka();
            long spareBytes = jvm.heapBytes() - jvm.workingBytes() - kafka.cleanerBytes();
            boolean fits = kafka.cleanerBytes() > 0 && spareBytes >= 0;
            for (int thread = 0; fits && thread < kafka.cleanerThreads(); thread++) {
                int bytes = (int) Math.min(kafka.cleanerBytes() / kafka.cleanerThreads(), Integer.MAX_VALUE);
                ByteBuffer buffer = ByteBuffer.allocate(bytes);
                held.add(jvm.softReference(buffer));
                if (spareBytes >= policy.limits().budget()) {
                    pinned.add(buffer);
                }
            }
        }
        // Touch each buffer, because the collector clears a soft reference that is not used.
        held.forEach(Reference::get);
    }

    /**
     * Hands one buffer of this size to the cleaner. Returns null if there is none, and the cleaner
     * must allocate its own.
     */
    public synchronized ByteBuffer take(int bytes) {
        isSettled = true;
        ByteBuffer buffer = held.isEmpty() ? null : held.remove().get();
        pinned.poll();
        if (buffer != null && buffer.capacity() != bytes) {
            held.clear();
            pinned.clear();
            return null;
        }
        return buffer;
    }

    /**
     * Drops the strong references after startup, so that the collector may free any buffer that no
     * cleaner has taken.
     */
    public synchronized void unpin() {
        pinned.clear();
    }
}
