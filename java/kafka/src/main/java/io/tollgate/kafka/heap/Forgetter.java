package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.Cut.Scope;
import io.tollgate.kafka.heap.TrackedLog.Forgotten;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;

/**
 * Forgets packed entries, in the order of harm. It cuts the fullest topics down to one level. The
 * level depends only on what each topic holds, not on what is idle. So a quiet topic loses nothing,
 * until its idle entries are all that stands between the flood and a greater harm.
 *
 * <p>Several threads may call it at once. Each stops at the level.
 */
final class Forgetter {
    // Each step frees a little more than it must, so that the next search is not due at once.
    private static final double AFTER_IDLE = 0.95;
    private static final double AFTER_LAST_RESORT = 0.9;

    /** The level sinks in these shares of the room, so that the smallest topics pay last. */
    private static final double[] LEVELS = {1, 0.25, 0};

    private final TrackedLogs logs;
    private final Usage usage;
    private final Jvm jvm;
    private final ObjLongConsumer<TrackedLog> gone;
    private final AtomicLong entries = new AtomicLong();
    private final AtomicLong early = new AtomicLong();
    private volatile long latestIdleMs = -1;

    /** @param gone gets the log and the producer ID of each entry just before it goes */
    Forgetter(TrackedLogs logs, Usage usage, Jvm jvm, ObjLongConsumer<TrackedLog> gone) {
        this.logs = logs;
        this.usage = usage;
        this.jvm = jvm;
        this.gone = gone;
    }

    /** The first step. The caller must hold no log's lock. */
    Forgotten forgetHarmless(Policy policy) {
        long goal = (long) (policy.limits().budget() * AFTER_IDLE);
        return counted(cut(logs.open(), levels(goal), goal, Scope.IDLE_PLAIN, policy));
    }

    /** Idle entries of any kind and topic. The caller must hold no log's lock. */
    Forgotten forgetIdle(Policy policy, long roomBytes) {
        return counted(cutIdle(logs.open(), (long) (roomBytes * AFTER_IDLE), policy));
    }

    /** @param mine the logs whose locks this thread holds or may take */
    Forgotten lastResort(Policy policy, long roomBytes, Collection<TrackedLog> mine) {
        long goal = (long) (roomBytes * AFTER_LAST_RESORT);
        Forgotten forgotten = cutIdle(mine, goal, policy);
        if (usage.packed() > roomBytes) {
            forgotten = forgotten.and(cut(mine, levels(goal), goal, Scope.ACTIVE, policy));
        }
        return counted(forgotten);
    }

    /**
     * The same by a thread that loads a log. It holds no lock, so it cuts the open logs, too. But
     * it cannot touch what other threads are loading. If those hold far too much, its own log gives
     * way.
     */
    Forgotten lastResortWhileLoading(Policy policy, long roomBytes, TrackedLog own) {
        List<TrackedLog> mine = logs.all().stream()
                .filter(log -> log == own || !log.isLoading())
                .toList();
        Forgotten forgotten = lastResort(policy, roomBytes, mine);
        long excess = usage.packed() - roomBytes - policy.limits().budget() / 4;
        if (excess > 0) {
            long held = own.size().packedBytes();
            forgotten = forgotten.and(counted(forget(own, Math.max(held / 2, held - excess), Scope.ACTIVE, policy)));
        }
        return forgotten;
    }

    private Forgotten cutIdle(Collection<TrackedLog> these, long goal, Policy policy) {
        Forgotten forgotten = Forgotten.NOTHING;
        for (Scope scope : List.of(Scope.IDLE_PLAIN, Scope.IDLE)) {
            for (double share : LEVELS) {
                if (usage.packed() > goal) {
                    forgotten = forgotten.and(cut(these, levels((long) (share * goal)), goal, scope, policy));
                }
            }
        }
        return forgotten;
    }

    /** The packed bytes that the logs of each topic may keep, so that all fit into the room. */
    private Map<String, Long> levels(long roomBytes) {
        Map<String, List<Long>> topics = logs.all().stream()
                .collect(Collectors.groupingBy(
                        log -> log.state().topic(),
                        Collectors.mapping(log -> log.size().packedBytes(), Collectors.toList())));
        long[] ofTopics = topics.values().stream()
                .mapToLong(held -> held.stream().mapToLong(Long::longValue).sum())
                .toArray();
        long forEachTopic = WaterLevel.of(ofTopics, roomBytes);
        Map<String, Long> levels = new HashMap<>();
        topics.forEach((topic, held) -> {
            long[] ofLogs = held.stream().mapToLong(Long::longValue).toArray();
            levels.put(topic, WaterLevel.of(ofLogs, forEachTopic));
        });
        return levels;
    }

    /** Stops early when all packed entries together are down to the goal. */
    private Forgotten cut(
            Collection<TrackedLog> these, Map<String, Long> levels, long goal, Scope scope, Policy policy) {
        Forgotten forgotten = Forgotten.NOTHING;
        for (TrackedLog log : these) {
            long held = log.size().packedBytes();
            long level = levels.getOrDefault(log.state().topic(), Long.MAX_VALUE);
            long keepBytes = Math.max(level, held - (usage.packed() - goal));
            if (held > keepBytes) {
                forgotten = forgotten.and(forget(log, keepBytes, scope, policy));
            }
        }
        return forgotten;
    }

    private Forgotten forget(TrackedLog log, long keepBytes, Scope scope, Policy policy) {
        return log.forget(keepBytes, scope, policy.minIdleMs(), jvm::wallMs, id -> gone.accept(log, id));
    }

    /** A verification that is idle belongs to a request that has long ended. */
    void removeIdleVerifications(Policy policy) {
        for (TrackedLog log : logs.open()) {
            if (log.size().verifications() > 0) {
                log.removeIdleVerifications(Math.max(policy.minIdleMs(), policy.verificationMs()), jvm.wallMs());
            }
        }
    }

    private Forgotten counted(Forgotten forgotten) {
        if (forgotten.entries() > 0) {
            latestIdleMs = forgotten.idleMs();
            early.addAndGet(forgotten.early());
            entries.addAndGet(forgotten.entries());
        }
        return forgotten;
    }

    /** Entries that were on disk, and could not be loaded. */
    void addLost(long count) {
        entries.addAndGet(count);
    }

    long entries() {
        return entries.get();
    }

    /** Entries that went before they were idle. */
    long early() {
        return early.get();
    }

    /** The idle time of the youngest entry that went the last time; -1 if none has gone. */
    long latestIdleMs() {
        return latestIdleMs;
    }
}
