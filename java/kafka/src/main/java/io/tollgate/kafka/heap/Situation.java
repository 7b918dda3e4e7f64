package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.heap.Admission.Share;
import java.util.List;

/** Says for the log what the heap holds, and whose that is. It takes no log's lock. */
final class Situation {
    /** The log names no user unless all users together added this part of the budget, packed. */
    private static final int BLAME_DIVISOR = 30_000;

    private final Jvm jvm;
    private final CurrentThresholds current;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Accounts accounts;

    Situation(Jvm jvm, CurrentThresholds current, Brokers brokers, TrackedLogs logs, Usage usage, Accounts accounts) {
        this.jvm = jvm;
        this.current = current;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.accounts = accounts;
    }

    /** @param usedBytes the producer state before the step */
    String ofProducers(Policy policy, long usedBytes) {
        long budget = policy.limits().budget();
        long leastToBlame = Math.max(budget / BLAME_DIVISOR, current.get().recentBytes() / 10);
        String takeover = usage.forTakeover() > budget / 16
                ? StepMessages.megabytes(usage.forTakeover())
                        + " stay free for transactional IDs that this broker may have to take over. "
                : "";
        String sensors = usage.hasTooManySensors(policy.limits())
                ? "Active sensors of client quotas take another " + StepMessages.megabytes(usage.sensors()) + ". "
                : "";
        String culprits = Part.ENGINE.isOff()
                ? "Without its native library, Tollgate cannot tell which clients added it."
                : StepMessages.culprits(shares(policy, jvm.nowMs()), leastToBlame, brokers::clients);
        return "producer state has reached " + StepMessages.megabytes(usedBytes) + ", and its budget is "
                + StepMessages.megabytes(budget) + " of " + StepMessages.megabytes(jvm.heapBytes()) + " of heap. "
                + takeover
                + sensors + StepMessages.holders(logs.all(), usage.ofCoordinator()) + " " + culprits;
    }

    /** Who added what, of the kind of state that takes most of the heap. */
    private List<Share> shares(Policy policy, long nowMs) {
        if (usage.hasTooManySensors(policy.limits())) {
            return accounts.sensors().shares(policy.kafka().quotaWindowMs(), nowMs);
        }
        long ofEntries = usage.unpacked() + usage.packed();
        if (usage.ofTransactionalIds() > Math.max(ofEntries, usage.ofTransactions())) {
            return accounts.transactionalIds().shares(policy.kafka().transactionalIdMs(), nowMs);
        }
        return usage.ofTransactions() > ofEntries
                ? accounts.transactions().shares(policy.kafka().transactionMs(), nowMs)
                : accounts.entries().shares(policy.windowMs(), nowMs);
    }

    String ofSensors(long usedBytes) {
        return "they have reached " + StepMessages.megabytes(usedBytes) + " of "
                + StepMessages.megabytes(jvm.heapBytes())
                + " of heap, because Kafka keeps them for each client ID for an hour.";
    }

    String ofFullHeap(Policy policy, Jvm.Reading reading) {
        return "it stays " + 100 * reading.liveBytes() / reading.maxBytes() + " % full, and producer state takes only "
                + StepMessages.megabytes(usage.all()) + " of " + StepMessages.megabytes(jvm.heapBytes())
                + ". Kafka counts "
                + brokers.unbounded() + ". The log cleaner's buffer takes "
                + StepMessages.megabytes(policy.kafka().cleanerBytes()) + ", and the sensors of client quotas take "
                + StepMessages.megabytes(usage.sensors()) + ".";
    }
}
