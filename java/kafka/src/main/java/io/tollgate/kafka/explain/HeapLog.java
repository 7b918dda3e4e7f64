package io.tollgate.kafka.explain;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.explain.pressure.StepMessages;
import io.tollgate.kafka.explain.pressure.StepReporter;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Writes the log lines about the heap that belong to no step of the {@link StepReporter}. A trouble
 * that lasts gets one line.
 */
public final class HeapLog {
    private final Jvm jvm;
    private final Usage usage;
    private final Lasting full = new Lasting();
    private final Lasting againstMode = new Lasting();
    private final Lasting shortened = new Lasting();
    private final Lasting denied = new Lasting();

    /** The broker's total of packed entries when {@link #loaded} last wrote a message. */
    private final AtomicLong loggedEntries = new AtomicLong();

    public HeapLog(HeapState heap) {
        this.jvm = heap.jvm();
        this.usage = heap.usage();
    }

    /** Writes a message if new settings have changed the budget. */
    public void changed(Policy before, Policy after) {
        if (!after.limits().equals(before.limits())) {
            AgentLog.notice(
                    after.isOn()
                            ? "Tollgate's heap budget is now "
                                    + StepMessages.megabytes(after.limits().budget())
                            : "Tollgate's heap budget is now off, so producer state can fill the heap");
            warnIfUnbounded(after);
        }
    }

    /** Warns if the budget is so large that it cannot protect the heap. */
    public void warnIfUnbounded(Policy policy) {
        if (policy.limits().ceiling() >= jvm.heapBytes()) {
            AgentLog.warn("Tollgate's heap budget is too large: the heap would be full before refusals take effect,"
                    + " so a flood can still run this broker out of memory. Lower " + Setting.HEAP_SHARE.key
                    + ", or remove it");
        }
    }

    /**
     * Writes a message that a partition was loaded with packed entries. A broker has thousands of
     * partitions, so the next message comes only when its total of packed entries has grown
     * tenfold.
     */
    public void loaded(TrackedLog log) {
        long logged = loggedEntries.get();
        long all = usage.packedEntries();
        if (log.size().packedEntries() > 0 && all >= 10 * logged && loggedEntries.compareAndSet(logged, all)) {
            AgentLog.info("Tollgate has loaded " + log.size().packedEntries() + " packed entries of "
                    + log.state().topic() + "-" + log.state().partition() + ". So far the broker has " + all + ", in "
                    + StepMessages.megabytes(usage.packed()) + " of heap. PackedEntries in JMX has the final count");
        }
    }

    /**
     * Warns that the heap stays nearly full of something other than producer state.
     *
     * @param diagnostics describes what the heap holds
     */
    void staysFull(Supplier<String> diagnostics) {
        if (full.isNews(jvm.nowMs())) {
            AgentLog.warn("Tollgate cannot free this heap: " + diagnostics.get()
                    + " Tollgate bounds only what producers bring. Give the broker more heap, and read"
                    + " \"What is not bounded\" in docs/heap.md");
        }
    }

    public void packedIdsAgainstMode() {
        if (againstMode.isNews(jvm.nowMs())) {
            AgentLog.warn("Tollgate packs transactional IDs in spite of its settings, because those in"
                    + " __transaction_state would fill the heap. That loses nothing."
                    + " Set producer.id.quota.mode = pack");
        }
    }

    public void shortenedIdList() {
        if (shortened.isNews(jvm.nowMs())) {
            AgentLog.warn("Tollgate shortens a response to ListTransactions, which would fill the heap. It has all"
                    + " open transactions, but not all finished ones. Filter by state, producer ID or name");
        }
    }

    public void deniedResponse() {
        if (denied.isNews(jvm.nowMs())) {
            AgentLog.warn("Tollgate asks a client to repeat its ListTransactions or DescribeProducers, because such"
                    + " responses to other clients take the free heap. Run fewer of these requests at once, or narrow"
                    + " their filters");
        }
    }
}
