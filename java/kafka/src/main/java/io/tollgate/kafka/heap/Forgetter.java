package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.Cut.Scope;
import io.tollgate.kafka.heap.StepReporter.Step;
import io.tollgate.kafka.heap.TrackedLog.Forgotten;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;

/**
 * Forgets. It decides when packed entries have to go, and removes them in the order of harm. It
 * cuts the fullest topics down to one level. The level depends only on what each topic holds, not
 * on what is idle. So a quiet topic loses nothing, until its idle entries are all that stands
 * between the flood and a greater harm.
 *
 * <p>What has expired by Kafka's rule goes before all that. Kafka itself checks only every ten
 * minutes, and never while it replays a log.
 *
 * <p>Several threads may call it at once. Each stops at the level.
 */
final class Forgetter {
    // Each step frees a little more than it must, so that the next search is not due at once.
    private static final double AFTER_IDLE = 0.95;
    private static final double AFTER_LAST_RESORT = 0.9;

    /** The level sinks in these shares of the room, so that the smallest topics pay last. */
    private static final double[] LEVELS = {1, 0.25, 0};

    /** Writers forget only this part of the budget above the last resort, as they hold a lock. */
    private static final int HELP_DIVISOR = 8;

    private final Jvm jvm;
    private final CurrentThresholds current;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Packer packer;
    private final StepReporter steps;
    private final ObjLongConsumer<TrackedLog> gone;
    private final Runnable wakeBudget;
    private final AtomicLong entries = new AtomicLong();
    private final AtomicLong early = new AtomicLong();
    private final AtomicBoolean isRoomRequested = new AtomicBoolean();
    private volatile boolean isOutOfIdleEntries;
    private volatile long latestIdleMs = -1;

    /** @param gone gets the log and the producer ID of each entry just before it goes */
    Forgetter(
            Jvm jvm,
            CurrentThresholds current,
            TrackedLogs logs,
            Usage usage,
            Packer packer,
            StepReporter steps,
            ObjLongConsumer<TrackedLog> gone,
            Runnable wakeBudget) {
        this.jvm = jvm;
        this.current = current;
        this.logs = logs;
        this.usage = usage;
        this.packer = packer;
        this.steps = steps;
        this.gone = gone;
        this.wakeBudget = wakeBudget;
    }

    /**
     * The caller must hold no log's lock. The collector's readings have no part in this, because
     * they may be wrong.
     */
    void tick(Policy policy) {
        if (policy.enforces() && usage.firm() > policy.limits().budget()) {
            expire();
        }
        forgetHarmless(policy);
        makeRequestedRoom(policy);
        takeLastResort(policy);
    }

    /** In all logs. It takes no log's lock, so any thread may call it. */
    private void expire() {
        long wallMs = jvm.wallMs();
        for (TrackedLog log : logs.all()) {
            // The producers of an open log are known already.
            log.expire(wallMs, log.isLoading() ? id -> gone.accept(log, id) : id -> {});
        }
    }

    /** Idle entries without transactions, of the fullest topics. */
    private void forgetHarmless(Policy policy) {
        if (mayForget(policy) && usage.packed() > policy.limits().budget()) {
            long usedBytes = usage.all();
            long goal = (long) (policy.limits().budget() * AFTER_IDLE);
            reportIdle(policy, usedBytes, counted(cut(logs.open(), levels(goal), goal, Scope.IDLE_PLAIN, policy)));
        }
    }

    /** Idle entries of any kind and topic. */
    private void makeRequestedRoom(Policy policy) {
        long refuseAbove = policy.limits().refuseAbove();
        if (isRoomRequested.getAndSet(false) && usage.firm() >= refuseAbove) {
            long room = roomBelow(policy, refuseAbove);
            if (mayForget(policy) && usage.packed() >= room) {
                long usedBytes = usage.all();
                packer.packAll();
                expire();
                reportIdle(policy, usedBytes, counted(cutIdle(logs.open(), (long) (room * AFTER_IDLE), policy)));
            }
            isOutOfIdleEntries = usage.firm() >= refuseAbove;
        } else if (usage.firm() < refuseAbove) {
            isOutOfIdleEntries = false;
        }
    }

    private void takeLastResort(Policy policy) {
        long room = roomBelow(policy, policy.limits().forgetActiveAbove());
        if (mayForget(policy) && usage.packed() > room) {
            long usedBytes = usage.all();
            packer.packAll();
            expire();
            if (usage.packed() > room) {
                reportLastResort(policy, usedBytes, lastResort(policy, room, logs.open()));
            }
        }
    }

    /** The settings may change during each step. */
    private boolean mayForget(Policy policy) {
        return policy.enforces() && policy == current.policy();
    }

    private long roomBelow(Policy policy, long limit) {
        return policy.limits().forPacked(limit, usage.fixed());
    }

    /** A thread that adds entries takes the last resort itself, if the budget's thread lags. */
    void help(Policy policy, TrackedLog own) {
        long room = roomBelow(policy, policy.limits().forgetActiveAbove());
        long helpAbove = own.isLoading() ? room : room + policy.limits().budget() / HELP_DIVISOR;
        if (policy.enforces() && usage.packed() > helpAbove && own.tryBeginHelp()) {
            expire();
            if (usage.packed() <= helpAbove) {
                return;
            }
            long usedBytes = usage.all();
            Forgotten forgotten = own.isLoading()
                    ? lastResortWhileLoading(policy, room, own)
                    : lastResort(policy, room, List.of(own));
            reportLastResort(policy, usedBytes, forgotten);
            wakeBudget.run();
        }
    }

    /** A transactional producer has found no room. The next tick makes some, if it can. */
    void requestRoom() {
        if (!isRoomRequested.getAndSet(true) && !isOutOfIdleEntries) {
            wakeBudget.run();
        }
    }

    /** Whether the heap is in danger although all idle entries have gone. */
    boolean isOutOfIdleEntries() {
        return isOutOfIdleEntries;
    }

    /** @param mine the logs whose locks this thread holds or may take */
    private Forgotten lastResort(Policy policy, long roomBytes, Collection<TrackedLog> mine) {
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
    private Forgotten lastResortWhileLoading(Policy policy, long roomBytes, TrackedLog own) {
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
        if (!policy.enforces() || usage.firm() <= policy.limits().budget()) {
            return;
        }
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

    private void reportIdle(Policy policy, long usedBytes, Forgotten forgotten) {
        steps.needed(Step.FORGET_IDLE, policy, usedBytes, forgotten.entries(), forgotten.idleMs(), jvm.nowMs());
    }

    private void reportLastResort(Policy policy, long usedBytes, Forgotten forgotten) {
        if (forgotten.early() > 0) {
            steps.needed(Step.LAST_RESORT, policy, usedBytes, forgotten.early(), forgotten.idleMs(), jvm.nowMs());
        } else if (forgotten.entries() > 0) {
            reportIdle(policy, usedBytes, forgotten);
        }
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
