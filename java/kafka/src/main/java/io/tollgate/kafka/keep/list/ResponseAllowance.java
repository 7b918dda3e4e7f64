package io.tollgate.kafka.keep.list;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;

/**
 * The heap that all responses to ListTransactions and DescribeProducers share. Kafka builds each of
 * them whole, and keeps its bytes until the client has read them.
 *
 * <p>A thread takes heap while it builds a response. Once Kafka has serialized the response, its
 * request holds those bytes until they are sent. If other responses hold too much, the client gets
 * an error after which it asks again. So no response is shortened because of another one.
 *
 * <p>Two kinds of response always pass. One that is alone has a limit of its own, or is no larger
 * than a stock broker's. A <i>small</i> one costs no more than the buffers of its connection.
 */
public final class ResponseAllowance {
    /** The size up to which a response is small, in bytes. */
    static final long SMALL_BYTES = 128 << 10;

    private final LongSupplier maxBytes;
    private final Runnable onDenied;

    /**
     * The bytes of each response, by its thread or its request. The keys are weak, so that the heap
     * also returns if Kafka drops a request without a word.
     */
    @GuardedBy("this")
    private final Map<Object, Long> held = new WeakHashMap<>();

    /** False while {@link #held} is empty, so that all other responses need no lock. */
    @GuardedBy("this")
    private volatile boolean isUsed;

    ResponseAllowance(LongSupplier maxBytes, Runnable onDenied) {
        this.onDenied = onDenied;
        this.maxBytes = maxBytes;
    }

    /** Returns an allowance of the free heap. It has no limit while the agent packs nothing. */
    static ResponseAllowance ofFreeHeap(HeapState heap, KeepListener listener) {
        return new ResponseAllowance(() -> freeBytes(heap), listener::deniedResponse);
    }

    private static long freeBytes(HeapState heap) {
        boolean hasPacked = heap.usage().packedEntries() + heap.usage().ids().packed() > 0;
        boolean isLimited = hasPacked || heap.planner().policy().allows(Capability.PACK);
        return isLimited ? heap.stockLimit().freeBytes() : Long.MAX_VALUE;
    }

    /** Adds bytes to the current thread's response. Returns false if its client is to ask again. */
    boolean take(long bytes) {
        boolean fits = tryTake(bytes, maxBytes.getAsLong());
        if (!fits) {
            onDenied.run();
        }
        return fits;
    }

    private synchronized boolean tryTake(long bytes, long max) {
        Thread thread = Thread.currentThread();
        long own = held.getOrDefault(thread, 0L) + bytes;
        long others = 0;
        for (Map.Entry<Object, Long> response : held.entrySet()) {
            others += response.getKey() != thread && response.getValue() > SMALL_BYTES ? response.getValue() : 0;
        }
        if (own > SMALL_BYTES && others > 0 && own + others > max) {
            return false;
        }
        held.put(thread, own);
        isUsed = true;
        return true;
    }

    /** Frees the heap of the current thread's response. */
    public void release() {
        sent(Thread.currentThread());
    }

    /**
     * Notes that the current thread has serialized any response into this many bytes. If it has
     * taken heap for that response, the request holds those bytes from now on.
     */
    public void built(Object request, long bytes) {
        if (isUsed) {
            synchronized (this) {
                if (held.remove(Thread.currentThread()) != null && bytes > SMALL_BYTES) {
                    held.put(request, bytes);
                }
                isUsed = !held.isEmpty();
            }
        }
    }

    /** Notes that the response to any request was sent, or that its connection has closed. */
    public void sent(Object request) {
        if (isUsed) {
            synchronized (this) {
                held.remove(request);
                isUsed = !held.isEmpty();
            }
        }
    }
}
