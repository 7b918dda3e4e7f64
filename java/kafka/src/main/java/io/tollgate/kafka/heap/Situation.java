package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Part;

/** Says for the log what the heap holds, and whose that is. It takes no log's lock. */
final class Situation {
    /** The log names no user unless all users together added this part of the budget, packed. */
    private static final int BLAME_DIVISOR = 30_000;

    private final Jvm jvm;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Refuser refuser;

    Situation(Jvm jvm, Brokers brokers, TrackedLogs logs, Usage usage, Refuser refuser) {
        this.jvm = jvm;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.refuser = refuser;
    }

    /** @param usedBytes the producer state before the step */
    String ofProducers(Policy policy, long usedBytes) {
        long budget = policy.limits().budget();
        long leastToBlame = Math.max(budget / BLAME_DIVISOR, refuser.recentBytes() / 10);
        String takeover = usage.forTakeover() > budget / 16
                ? StepMessages.megabytes(usage.forTakeover())
                        + " stay free for transactional IDs that this broker may have to take over. "
                : "";
        String sensors = refuser.limitsSensors(policy)
                ? "Active sensors of client quotas take another " + StepMessages.megabytes(usage.sensors()) + ". "
                : "";
        String culprits = Part.ENGINE.isOff()
                ? "Without its native library, Tollgate cannot tell which clients added it."
                : StepMessages.culprits(refuser.shares(policy, jvm.nowMs()), leastToBlame, brokers::clients);
        return "producer state has reached " + StepMessages.megabytes(usedBytes) + ", and its budget is "
                + StepMessages.megabytes(budget) + " of " + StepMessages.megabytes(jvm.heapBytes()) + " of heap. "
                + takeover
                + sensors + StepMessages.holders(logs.all(), usage.ofCoordinator()) + " " + culprits;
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
