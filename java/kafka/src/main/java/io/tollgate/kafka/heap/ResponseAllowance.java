package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.StockLimit;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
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

    private final Jvm jvm;
    private final LongSupplier maxBytes;
    private final Lasting usedUp = new Lasting();

    /**
     * The bytes of each response, by its thread or its request. The keys are weak, so that the heap
     * also returns if Kafka drops a request without a word.
     */
    @GuardedBy("this")
    private final Map<Object, Long> held = new WeakHashMap<>();

    /** False while {@link #held} is empty, so that all other responses need no lock. */
    @GuardedBy("this")
    private volatile boolean isUsed;

    ResponseAllowance(Jvm jvm, LongSupplier maxBytes) {
        this.jvm = jvm;
        this.maxBytes = maxBytes;
    }

    /** Returns an allowance of the free heap. It has no limit while the agent packs nothing. */
    static ResponseAllowance ofFreeHeap(Jvm jvm, Planner planner, Usage usage, StockLimit stockLimit) {
        return new ResponseAllowance(jvm, () -> {
            boolean hasPacked = usage.packedEntries() + usage.ids().packed() > 0;
            return hasPacked || planner.policy().allows(Capability.PACK) ? stockLimit.freeBytes() : Long.MAX_VALUE;
        });
    }

    /** Adds bytes to the current thread's response. Returns false if its client is to ask again. */
    boolean take(long bytes) {
        boolean fits = tryTake(bytes, maxBytes.getAsLong());
        if (!fits && usedUp.isNews(jvm.nowMs())) {
            AgentLog.warn("Tollgate asks a client to repeat its ListTransactions or DescribeProducers, because such"
                    + " responses to other clients take the free heap. Run fewer of these requests at once, or narrow"
                    + " their filters");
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
