package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.jvm.Jvm;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Takes the log cleaner's buffers while a flood loads, and hands them to the cleaner. Kafka would
 * ask for them afterwards, each in one piece. By then a small heap may have no such piece left,
 * although most of it is free, because G1 does not move large objects.
 *
 * <p>It takes nothing while the state would fit into the heap budget unpacked. A recovery of large
 * messages needs that room, and has it on a stock broker.
 *
 * <p>The references are soft. So a load that needs the room gets it, and a buffer that no cleaner
 * takes does not stay. But G1 also clears them when garbage fills the heap. So during startup the
 * buffers have strong references too, if the heap budget fits beside them.
 */
public final class CleanerBuffer {
    private final Jvm jvm;
    private final Supplier<Policy> policyInForce;
    private final LongSupplier stockBytes;

    // Guarded by this:
    private final Deque<Reference<ByteBuffer>> held = new ArrayDeque<>();
    /** Strong references to the same buffers, or none. */
    private final Deque<ByteBuffer> pinned = new ArrayDeque<>();

    private boolean isExpected;
    private boolean isSettled;

    /** @param stockBytes what the producer state would take if nothing were packed */
    CleanerBuffer(Jvm jvm, Supplier<Policy> policyInForce, LongSupplier stockBytes) {
        this.jvm = jvm;
        this.policyInForce = policyInForce;
        this.stockBytes = stockBytes;
    }

    /** The cleaner of this Kafka will call {@link #take}. */
    public synchronized void expectCleaner() {
        isExpected = true;
    }

    /** A log that is loading has got further entries. */
    synchronized void hold() {
        Policy policy = policyInForce.get();
        boolean mayHold = isExpected && !isSettled && policy.allows(Capability.PACK);
        if (mayHold && stockBytes.getAsLong() > policy.evictionLimits().budget()) {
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
        // The collector drops a soft reference that nobody has used for a while.
        held.forEach(Reference::get);
    }

    /** @return null if the cleaner has to allocate its buffer itself */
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

    /** The broker has started, so the collector may have any buffer that no cleaner has taken. */
    synchronized void unpin() {
        pinned.clear();
    }
}
