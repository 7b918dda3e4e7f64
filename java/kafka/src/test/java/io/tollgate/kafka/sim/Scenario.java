package io.tollgate.kafka.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A broker, its floods, and what else happens to it. A seed draws all of it. Times are in windows,
 * and a window is the time that counts as recent.
 *
 * @param budgetEntries the number of packed entries that fill the budget
 * @param weight see {@link FakeLog#weight}
 * @param coordinators the replicas of the coordinators' topic
 * @param onLoneBroker 0 with even racks; otherwise see {@link SimulatedBroker#addLoneBroker}
 * @param lag see {@link SimulatedBroker#lag}
 * @param fetchedDuringMove see {@link SimulatedBroker#fetchedDuringMove}
 */
record Scenario(
        int budgetEntries,
        int weight,
        double share,
        long windowMs,
        int transactionWindows,
        int transactionalIdWindows,
        int coordinators,
        int onLoneBroker,
        int lag,
        int fetchedDuringMove,
        List<Topic> topics,
        List<Flood> floods,
        List<Event> events) {
    /** All floods have ended by then. */
    static final int WINDOWS = 3;

    /**
     * Large entries make a run fast. With a higher weight, an entry would pack worse than any of
     * Kafka's, and entries alone could reach the refusal threshold within the stock limit.
     */
    private static final int WEIGHT = 3;

    /** What each new producer of a flood does. */
    enum Habit {
        WRITES(12, 50),
        /** It begins with one partition, and writes to the others once it is known. */
        SPREADS(8, 15),
        COMMITS(6, 25),
        LEAVES_OPEN(6, 25),
        /**
         * It commits in the first half of the flood, and leaves a transaction open in the second.
         */
        OPENS_LATER(6, 15),
        LEAVES_VERIFICATIONS(4, 15),
        ADDS_PARTITIONS(4, 15),
        TAKES_TRANSACTIONAL_ID(4, 40),
        NUMBERS_ITS_CLIENT_ID(40, 15),
        WRITES_TO_UNGUARDED_LEADER(4, 8);

        /** In budgets for each window. */
        private final double fastest;

        private final int percentOfSeeds;

        Habit(double fastest, int percentOfSeeds) {
            this.fastest = fastest;
            this.percentOfSeeds = percentOfSeeds;
        }
    }

    enum Change {
        LEADER_MOVE,
        FAILOVER,
        /** A clean stop, or a crash after which Kafka replays all logs. */
        RESTART,
        SMALLER_SHARE,
        /** Another mode than enforce, for a while. */
        PAUSE,
        /** This broker gets a replica of a topic that has leaked for long. */
        REASSIGNMENT,
        /** It starts with empty disks, and copies all that was ever written. */
        REPLACEMENT,
        /** Something else than producer state fills the heap, until the floods have ended. */
        FULL_HEAP,
        /** The disk has no space left, for a while. */
        FULL_DISK,
        /** Each write to the disk fails, for a while. */
        FAILING_DISK
    }

    record Topic(String name, int partitions, int replicas) {}

    /**
     * @param budgets in each window, if nobody is refused
     * @param width the number of partitions that each producer writes to
     * @param addresses of each user at one time
     * @param deployments each has new addresses
     */
    record Flood(
            Habit habit,
            double budgets,
            double from,
            double to,
            int topic,
            int width,
            int users,
            int addresses,
            int deployments) {}

    record Event(Change change, double at) {}

    static Scenario draw(Random random) {
        List<Topic> topics = IntStream.range(0, 1 + random.nextInt(3))
                .mapToObj(i -> new Topic("t" + i, 1 + random.nextInt(3), 1 + random.nextInt(3)))
                .toList();
        List<Flood> floods = new ArrayList<>();
        while (floods.isEmpty()) {
            for (Habit habit : Habit.values()) {
                if (random.nextInt(100) < habit.percentOfSeeds) {
                    floods.add(flood(random, habit, topics));
                }
            }
        }
        List<Event> events = new ArrayList<>();
        for (Change change : Change.values()) {
            if (random.nextInt(change == Change.LEADER_MOVE ? 2 : 6) == 0) {
                events.add(new Event(change, random.nextDouble(WINDOWS)));
            }
        }
        // Only in a large budget is a client with a transaction light. But such a run is slow.
        boolean isLarge = random.nextInt(16) == 0;
        int coordinators = 1 + random.nextInt(3);
        boolean hasUnevenRacks = coordinators > 1 && random.nextBoolean();
        return new Scenario(
                isLarge ? 16_000 : 4_000 + random.nextInt(3_000),
                WEIGHT,
                random.nextBoolean() ? 0.25 : random.nextDouble(0.1, 0.3),
                60_000L * (2 + random.nextInt(14)),
                1 + random.nextInt(3),
                WINDOWS + random.nextInt(4),
                coordinators,
                hasUnevenRacks ? 3 + random.nextInt(2) : 0,
                1 << random.nextInt(7),
                8 << random.nextInt(7),
                topics,
                floods,
                events);
    }

    private static Flood flood(Random random, Habit habit, List<Topic> topics) {
        int topic = random.nextInt(topics.size());
        double from = random.nextBoolean() ? 0 : random.nextDouble(WINDOWS - 1.5);
        return new Flood(
                habit,
                habit.fastest * Math.pow(10, -random.nextDouble()),
                from,
                random.nextDouble(from + 1, WINDOWS),
                topic,
                1 + random.nextInt(topics.get(topic).partitions),
                random.nextBoolean() ? 1 : 1 + random.nextInt(4),
                random.nextBoolean() ? 1 : 1 + random.nextInt(3),
                random.nextInt(3) > 0 ? 1 : 2 + random.nextInt(15));
    }

    boolean has(Change change) {
        return events.stream().anyMatch(event -> event.change == change);
    }

    /** Whether each flood leaves nothing but entries. */
    boolean leaksOnlyEntries() {
        Set<Habit> habits = Set.of(Habit.WRITES, Habit.SPREADS, Habit.COMMITS, Habit.WRITES_TO_UNGUARDED_LEADER);
        return floods.stream().allMatch(flood -> habits.contains(flood.habit));
    }

    int entryBytes() {
        return weight * FakeLog.PACKED_BYTES;
    }

    long budgetBytes() {
        return (long) budgetEntries * entryBytes();
    }

    long heapBytes() {
        return (long) (budgetBytes() / share);
    }

    int maxReplicas() {
        return topics.stream().mapToInt(Topic::replicas).reduce(coordinators, Math::max);
    }

    /**
     * Whether a user that holds these bytes has to pass beside the floods. Users share a tenth of a
     * budget, divided by the replicas. One alone gets a seventh of that, and each further one less.
     */
    boolean isLight(long bytes, double budgetBytes) {
        int floodingUsers = floods.stream().mapToInt(Flood::users).sum();
        return bytes <= budgetBytes / 10 / maxReplicas() / (7 + floodingUsers);
    }

    long ms(double windows) {
        return (long) (windows * windowMs);
    }

    Map<String, String> settings() {
        return Map.of(
                "producer.id.quota.heap.share", Double.toString(share),
                "transaction.max.timeout.ms", Long.toString(ms(transactionWindows)),
                "transactional.id.expiration.ms", Long.toString(ms(transactionalIdWindows)));
    }
}
