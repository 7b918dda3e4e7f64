package io.tollgate.kafka.heap;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * A broker, its floods, and what else happens to it. A seed draws all of it. Times are in windows, and a window is
 * the least idle time at the start.
 *
 * @param budgetEntries so many packed entries fill the budget
 * @param lag the budget's thread gets a processor after so many requests
 */
record Scenario(
        int budgetEntries,
        double share,
        long windowMs,
        int transactionWindows,
        int transactionalIdWindows,
        int lag,
        List<Topic> topics,
        List<Flood> floods,
        List<Event> events) {
    /** All floods have ended by then. */
    static final int WINDOWS = 4;

    /** What each new producer of a flood leaves behind. */
    enum Kind {
        ENTRIES(12),
        COMMITTED_TRANSACTIONS(6),
        OPEN_TRANSACTIONS(6),
        TRANSACTIONAL_IDS(4),
        SENSORS(20),
        /** From a leader without the agent. */
        REPLICATED_ENTRIES(4);

        /** In budgets for each window. */
        private final double fastest;

        Kind(double fastest) {
            this.fastest = fastest;
        }
    }

    enum Change {
        LEADER_MOVE,
        RESTART,
        SMALLER_SHARE,
        LONGER_IDLE_TIME
    }

    record Topic(String name, int partitions, int replicas, boolean isCompacted) {}

    /**
     * @param budgets in each window, if nobody is refused
     * @param width each producer writes to so many partitions
     */
    record Flood(Kind kind, double budgets, double from, double to, int topic, int width, int users, int addresses) {}

    record Event(Change change, double at) {}

    static Scenario draw(Random random) {
        List<Topic> topics = IntStream.range(0, 2 + random.nextInt(3))
                .mapToObj(i -> new Topic("t" + i, 1 + random.nextInt(3), 1 + random.nextInt(3), random.nextInt(4) == 0))
                .toList();
        List<Flood> floods = new ArrayList<>();
        while (floods.isEmpty()) {
            for (Kind kind : Kind.values()) {
                if (random.nextInt(8) < (kind == Kind.REPLICATED_ENTRIES ? 1 : 5)) {
                    floods.add(flood(random, kind, topics));
                }
            }
        }
        List<Event> events = new ArrayList<>();
        for (Change change : Change.values()) {
            if (random.nextInt(change == Change.LEADER_MOVE ? 2 : 6) == 0) {
                events.add(new Event(change, random.nextDouble(WINDOWS)));
            }
        }
        return new Scenario(
                5_000 + random.nextInt(5_000),
                random.nextBoolean() ? 0.25 : random.nextDouble(0.1, 0.3),
                60_000L * (2 + random.nextInt(14)),
                1 + random.nextInt(3),
                WINDOWS + random.nextInt(4),
                1 << random.nextInt(7),
                topics,
                floods,
                events);
    }

    private static Flood flood(Random random, Kind kind, List<Topic> topics) {
        int topic = random.nextInt(topics.size());
        double from = random.nextBoolean() ? 0 : random.nextDouble(2);
        return new Flood(
                kind,
                kind.fastest * Math.pow(10, -random.nextDouble()),
                from,
                random.nextDouble(from + 1, WINDOWS),
                topic,
                1 + random.nextInt(topics.get(topic).partitions),
                random.nextBoolean() ? 1 : 1 + random.nextInt(4),
                random.nextBoolean() ? 1 : 1 + random.nextInt(3));
    }

    long budgetBytes() {
        return (long) budgetEntries * FakeLog.PACKED_BYTES;
    }

    long heapBytes() {
        return (long) (budgetBytes() / share);
    }

    long ms(double windows) {
        return (long) (windows * windowMs);
    }

    Map<String, String> settings() {
        return Map.of(
                "producer.id.quota.heap.share", Double.toString(share),
                "producer.id.quota.min.idle.ms", Long.toString(windowMs),
                "transaction.max.timeout.ms", Long.toString(ms(transactionWindows)),
                "transactional.id.expiration.ms", Long.toString(ms(transactionalIdWindows)));
    }
}
