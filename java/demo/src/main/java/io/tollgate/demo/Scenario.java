package io.tollgate.demo;

/**
 * The load, the same for both brokers. Times in seconds, rates per second.
 *
 * @param quick whether this is the short form, in which the stock broker need not fail
 * @param heapMb the brokers' heap, MiB
 * @param wellBehavedProducers long-lived producers of the well-behaved client
 * @param wellBehavedRate messages per second over all of them
 * @param wellBehavedPartitions partitions of its topic
 * @param roguePartitions partitions of the rogue's topic; each raw request writes to all of them
 * @param warmUpS time until the well-behaved client's latencies count
 * @param calmS how long the well-behaved client runs alone at first
 * @param producersS how long the rogue creates a real producer per message
 * @param producersRate producers that it creates per second
 * @param rawS how long the rogue's raw clients run at most, unless the {@link Goal} needs more
 * @param rawRate Produce requests per second of all raw clients
 * @param afterS how long the well-behaved client runs alone in the end
 */
public record Scenario(
        boolean quick,
        int heapMb,
        int wellBehavedProducers,
        double wellBehavedRate,
        int wellBehavedPartitions,
        int roguePartitions,
        int warmUpS,
        int calmS,
        int producersS,
        double producersRate,
        int rawS,
        double rawRate,
        int afterS) {
    /** An entry takes up to this much heap, and the agent counts it so. */
    private static final int ENTRY_BYTES = 440;

    /** The producer IDs on disk at which the full demo's second flood ends. */
    private static final long ON_DISK = 1_000_000;

    /** The producers of each pod by which the agent has told a leak from a deployment. */
    private static final int PRODUCERS_OF_LEAK = 100;

    private static final int TIMES_ON_A_SLOW_MACHINE = 5;

    static Scenario inFull() {
        return new Scenario(false, 128, 10, 100, 3, 100, 5, 10, 15, 20, 300, 1_000, 3);
    }

    static Scenario inShort() {
        return new Scenario(true, 128, 10, 100, 3, 100, 2, 3, 2, 20, 180, 1_000, 1);
    }

    /** The same load with another time limit for the raw clients. */
    Scenario withRawS(int seconds) {
        return new Scenario(
                quick,
                heapMb,
                wellBehavedProducers,
                wellBehavedRate,
                wellBehavedPartitions,
                roguePartitions,
                warmUpS,
                calmS,
                producersS,
                producersRate,
                seconds,
                rawRate,
                afterS);
    }

    /** After this time the raw clients stop, however few producer IDs the broker has. */
    int longestRawS() {
        return TIMES_ON_A_SLOW_MACHINE * rawS;
    }

    /** The most restarts of the service, which restarts every second until the run ends. */
    int restarts() {
        return producersS + longestRawS() + afterS;
    }

    /** The agent's default budget for producer state, MiB. */
    double budgetMb() {
        return heapMb / 4.0;
    }

    long budgetEntries() {
        return (long) (budgetMb() * (1 << 20) / ENTRY_BYTES);
    }

    /** Unpacked, more entries than these would take the agent beyond its ceiling. */
    long mostUnpacked() {
        return budgetEntries() * 5 / 2;
    }

    /** The stock broker's flood also ends when the broker fails. */
    Goal stockGoal() {
        return new Goal(mostUnpacked(), quick ? mostUnpacked() : Long.MAX_VALUE);
    }

    /**
     * Whether the guarded broker's flood goes on until producer IDs have moved to disk. That takes
     * millions of them, and so minutes.
     */
    boolean reachesDisk() {
        return !quick;
    }

    /**
     * The guarded broker's flood reaches the disk, or else is at least as large as the stock
     * broker's.
     */
    Goal guardedGoal(RunResult stock) {
        long producerIds = Math.max(stock.producerIds(), (long) Pods.COUNT * PRODUCERS_OF_LEAK * roguePartitions);
        return reachesDisk() ? new Goal(0, ON_DISK) : new Goal(producerIds, producerIds);
    }
}
