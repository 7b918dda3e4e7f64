package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Agent.Answer;
import io.tollgate.kafka.lives.Writes.Write;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;

/** Checks that one run of the agent refuses and forgets only where its settings allow that. */
final class Harm {
    private static final String PREFIX = "producer.id.quota.";
    private static final Set<String> MODES = Set.of("enforce", "pack", "observe", "off");
    private static final double DEFAULT_SHARE = 0.25;
    /** That is where step 2 begins. */
    private static final int MAX_UNPACKED_BUDGETS = 2;
    /** A plan may lag a little behind the state. */
    private static final double NEARLY = 0.9;

    private record Producer(String partition, long id) {}

    private final Agent agent;
    private final LongSupplier wallMs;
    private final long heapBytes;
    private final Excuses excuses;
    private final Set<Producer> refused = new HashSet<>();
    private final Writes writes;

    // A wrong value leaves these as they are.
    private String mode = "observe";
    private double share = DEFAULT_SHARE;

    private long minIdleMs;
    private boolean expectsCleaner;
    private boolean hasStarted;
    private boolean hasSaidForgetting;
    private boolean hasSaidRefusing;

    Harm(Agent agent, Writes writes, LongSupplier wallMs, long heapBytes, Excuses excuses) {
        this.agent = agent;
        this.writes = writes;
        this.wallMs = wallMs;
        this.heapBytes = heapBytes;
        this.excuses = excuses;
    }

    void configure(Map<String, String> settings) {
        String givenMode = settings.getOrDefault(PREFIX + "mode", "enforce");
        mode = MODES.contains(givenMode) ? givenMode : mode;
        String givenShare = settings.getOrDefault(PREFIX + "heap.share", "" + DEFAULT_SHARE);
        share = givenShare.matches("[\\d.]+") ? Double.parseDouble(givenShare) : share;
        expectsCleaner = !"false".equals(settings.get("log.cleaner.enable"));
        minIdleMs = Long.parseLong(settings.getOrDefault(PREFIX + "min.idle.ms", "900000"));
    }

    double share() {
        return share;
    }

    void endStartup() {
        hasStarted = true;
    }

    boolean hasSmallShare() {
        return share > 0 && share < DEFAULT_SHARE;
    }

    /** For {@link Thresholds}. A larger share counts as the default: its steps lie closer. */
    long budgetBytes() {
        if (excuses.useIf(expectsCleaner, Excuse.CLEANER_BUFFER)) {
            // That buffer exceeds a life's heap, which halves the limits of steps 2 and 3.
            return (long) (DEFAULT_SHARE * heapBytes) / 2;
        }
        return (long) ((hasStarted && hasSmallShare() ? share : DEFAULT_SHARE) * heapBytes);
    }

    private boolean enforces() {
        return mode.equals("enforce") && share > 0;
    }

    /** Whether only its mode keeps the agent from harming anybody now. */
    boolean isSparing() {
        return mode.equals("pack") && share > 0 && agent.usedBytes() > heapBytes;
    }

    /**
     * Call it after a tick.
     *
     * @param closedEntries all entries without an open transaction
     */
    void checkPacking(long closedEntries) {
        boolean packs = (mode.equals("enforce") || mode.equals("pack")) && share > 0;
        long unpackedBytes = (closedEntries - agent.packedEntries()) * Life.ENTRY_BYTES;
        check(!packs || unpackedBytes <= MAX_UNPACKED_BUDGETS * share * heapBytes, "leaves too much unpacked");
    }

    void read(List<String> lines) {
        hasSaidForgetting |= lines.stream().anyMatch(line -> line.startsWith("Tollgate forgets"));
        hasSaidRefusing |= lines.stream().anyMatch(line -> line.startsWith("Tollgate refuses new producers"));
    }

    void checkRefusal(Answer answer, String partition, long producerId) {
        boolean isFirst = refused.add(new Producer(partition, producerId));
        if (answer == Answer.NOT_NEXT) {
            check(!isFirst, "refuses a batch for its order, but has refused none before it");
        } else {
            check(enforces(), "refuses a request");
            check(hasSaidRefusing, "refuses a request, and its log does not say so");
            check(agent.usedBytes() >= NEARLY * share * heapBytes, "refuses a request below its budget");
        }
    }

    /**
     * Checks one step's forgetting.
     *
     * @param removed the producers that the heap has cost in that step, by partition. At a start,
     *     the agent also reports the expired entries that it removes
     * @param hasExpiredBatch tests a partition's name and a producer ID
     */
    void checkForgetting(
            Map<String, Set<Long>> removed,
            BiPredicate<String, Long> hasExpiredBatch,
            boolean isStart,
            boolean wereActive) {
        check(isStart || enforces(), "forgets entries");
        check(hasSaidForgetting, "forgets entries, and its log does not say so");
        if (!wereActive) {
            check(writes.uptimeMs() >= minIdleMs, "takes the time between its runs for idle time");
            removed.forEach((partition, ids) -> ids.forEach(
                    id -> checkIdle(new Producer(partition, id), isStart && hasExpiredBatch.test(partition, id))));
        }
    }

    private void checkIdle(Producer producer, boolean mayHaveExpired) {
        Write write = writes.of(producer.partition, producer.id);
        long idleMs = writes.uptimeMs() - write.uptimeMs();
        if (idleMs < minIdleMs && excuses.useIf(write.isTransactional(), Excuse.IDLE_BY_WALL_CLOCK)) {
            idleMs = wallMs.getAsLong() - write.wallMs();
        }
        check(
                idleMs >= minIdleMs || excuses.useIf(mayHaveExpired, Excuse.EXPIRED_IN_REPLAY),
                "takes " + producer + " for idle after " + idleMs + " ms");
    }

    private void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError("in mode " + mode + " with a share of " + share + ", the agent " + otherwise);
        }
    }
}
