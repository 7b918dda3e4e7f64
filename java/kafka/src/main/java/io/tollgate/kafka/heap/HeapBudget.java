package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.StepReporter.Step;
import io.tollgate.kafka.heap.Tickets.Slot;
import io.tollgate.kafka.heap.TrackedLog.Forgotten;
import io.tollgate.kafka.log.Faults;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The budget of one JVM's heap. Kafka's logs tell it of each new entry, and it packs, forgets and
 * refuses when that is due. It does nothing until it has a broker's settings, so it leaves tools
 * alone.
 *
 * <p>Its own thread does nearly all the work, in {@link #tick}. But a log that is being loaded or
 * replicated can fill the heap faster than that. Then the thread that adds the entries helps.
 */
public final class HeapBudget {
    private static final long COUNT_MS = 5_000;
    private static final long COUNT_OVER_BUDGET_MS = 1_000;
    private static final long COUNT_FILLING_HEAP_MS = 500;
    private static final long COUNT_IN_TESTS_MS = 20;
    /** Writers forget only this part of the budget above the last resort, as they hold a lock. */
    private static final int HELP_DIVISOR = 8;

    private final Jvm jvm;
    private final Faults faults = new Faults();
    private final Brokers brokers = new Brokers();
    private final Usage usage = new Usage();
    private final TrackedLogs logs;
    private final OldProducers oldProducers;
    private final Packer packer;
    private final Forgetter forgetter;
    private final Refuser refuser;
    private final Snapshots snapshots;
    private final Coordinators coordinators;
    private final LogTransactions transactions;
    private final Sensors sensors;
    private final CleanerBuffer cleanerBuffer;
    private final Situation situation;
    private final StepReporter steps;

    private volatile Policy policy = Policy.OFF;
    private volatile Ticker ticker;

    // Only for the thread that ticks:
    private final HeapPressure pressure = new HeapPressure();
    private final FullHeapLog fullHeap = new FullHeapLog();
    private Policy countedWith = Policy.OFF;
    private long markedMs = Long.MIN_VALUE / 2;

    /** @param states reads the state of a log from Kafka's object that manages it */
    public HeapBudget(Jvm jvm, Function<Object, ProducerState> states) {
        this.jvm = jvm;
        this.logs = new TrackedLogs(states, usage);
        this.oldProducers = new OldProducers(jvm, logs);
        this.packer = new Packer(logs, usage);
        this.forgetter = new Forgetter(logs, usage, jvm, oldProducers::record);
        this.refuser = new Refuser(usage, this::wake, jvm.secret());
        this.snapshots = new Snapshots(this, logs);
        this.coordinators = new Coordinators(brokers, logs, usage, this::wake);
        this.transactions = new LogTransactions(this::policy, jvm, logs, packer, refuser, this::wake);
        this.cleanerBuffer = new CleanerBuffer(jvm);
        this.situation = new Situation(jvm, brokers, logs, usage, refuser);
        this.steps = new StepReporter(situation);
        this.sensors = new Sensors(usage, jvm, steps, this::wake);
    }

    /** If a JVM has several brokers, the settings that came last hold for all. */
    public synchronized void configure(Settings settings) {
        // Unlike the steps, this also works with a share of 0.
        if (settings.mode() == Mode.OFF) {
            oldProducers.switchOff();
        } else {
            oldProducers.switchOn();
        }
        Policy next = Policy.of(settings, jvm.heapBytes(), jvm.workingBytes());
        snapshots.configure(next);
        use(next);
    }

    /** A broker runs without a guard, although it may have configured this budget for its start. */
    public synchronized void stopIfUnused() {
        if (brokers.isEmpty()) {
            oldProducers.switchOff();
            use(Policy.OFF);
            if (ticker != null) {
                ticker.close();
                ticker = null;
            }
        }
    }

    private void use(Policy next) {
        policy = next;
        wake();
    }

    synchronized void join(GuardedBroker broker) {
        brokers.add(broker);
        sensors.watch(broker.adapter().sensors());
    }

    public synchronized void startThread() {
        if (ticker == null) {
            ticker = new Ticker(this::tick, faults::add);
        }
    }

    synchronized void leave(GuardedBroker broker) {
        brokers.remove(broker);
        sensors.unwatch(broker.adapter().sensors());
        stopIfUnused();
    }

    /** Kafka begins to load a log, or a segment of it. */
    public void willLoad() {
        cleanerBuffer.hold(policy);
    }

    /** Kafka has loaded a log's state, and guards it with this lock from now on. */
    public void opened(Object manager, Object lock, BooleanSupplier isCompacted) {
        TrackedLog log = logs.opened(manager, lock, isCompacted);
        oldProducers.loaded(log);
        Policy current = policy;
        if (current.enforces() && packer.isDue(current.limits())) {
            reportPacking(current, usage.all(), packer.helpAfterLoad(current.limits(), log));
        }
        if (log.size().entries() > 0) {
            wake();
        }
    }

    public void closed(Object manager) {
        TrackedLog log = logs.closed(manager);
        if (log != null) {
            oldProducers.closed(log);
        }
    }

    /** Kafka truncates a log. It holds the log's lock. */
    public void truncated(Object manager, long endOffset) {
        TrackedLog log = logs.ifOpen(manager);
        if (log != null) {
            log.truncated(endOffset);
        }
    }

    /** Whether Kafka must not hold so many further entries at once. */
    public boolean isTooMuchAtOnce(long entries) {
        Policy current = policy;
        return current.enforces() && usage.unpacked() + entries * Limits.ENTRY_BYTES > packer.room(current.limits());
    }

    /** Kafka has added an entry. It holds the log's lock, unless it is still loading the log. */
    public void added(Object manager, long producerId) {
        Policy current = policy;
        if (!oldProducers.isOn() && !current.isOn()) {
            return;
        }
        TrackedLog log = logs.of(manager);
        long entries = log.countAdded();
        oldProducers.added(log, producerId);
        if (!current.isOn() || entries == 0) {
            return;
        }
        usage.addEntries(entries);
        Slot tickets = log.isLoading() ? null : refuser.tickets(producerId);
        if (tickets != null) {
            refuser.addEntry(current, tickets, brokers.replicasIfLeader(log.state()), jvm.nowMs());
        }
        helpToPack(current, log);
        helpToForget(current, log);
    }

    /** Kafka looks up a packed entry, with the same lock as in {@link #added}. */
    public void willUnpack(Object manager) {
        Policy current = policy;
        packer.willUnpack(current.limits());
        if (current.isOn()) {
            TrackedLog log = logs.of(manager);
            log.count();
            helpToPack(current, log);
        }
    }

    /** A snapshot has brought so many packed entries. */
    void loadedPacked(TrackedLog log, long entries) {
        Policy current = policy;
        usage.addEntries(entries);
        if (current.enforces()) {
            reportPacking(current, usage.all(), entries);
            helpToForget(current, log);
        }
    }

    /**
     * Kafka takes an entry for expired, by the time of its record. At a start it then never adds
     * the entry, although its producer may be running.
     */
    public void expired(Object manager, long producerId) {
        if (oldProducers.isOn()) {
            expiredAtLoad(logs.of(manager), producerId);
        }
    }

    void expiredAtLoad(TrackedLog log, long producerId) {
        if (log.isLoading()) {
            oldProducers.record(log, producerId);
        }
    }

    /** Kafka has removed a log's expired entries. It holds the log's lock. */
    public void hasExpired(Object manager) {
        TrackedLog log = logs.ifOpen(manager);
        if (log == null) {
            return;
        }
        long entries = log.count().entries();
        // An entry that was forgotten is still in its snapshot.
        if (forgetter.entries() == 0) {
            snapshots.shares().expired(log.state(), entries);
        }
    }

    private void helpToPack(Policy current, TrackedLog log) {
        if (current.enforces() && packer.isDue(current.limits())) {
            reportPacking(current, usage.all(), packer.help(current.limits(), log));
            wake();
        }
    }

    private void helpToForget(Policy current, TrackedLog log) {
        long room = roomBelow(current, current.limits().forgetActiveAbove());
        long helpAbove = log.isLoading() ? room : room + current.limits().budget() / HELP_DIVISOR;
        if (current.enforces() && usage.packed() > helpAbove && log.tryBeginHelp()) {
            long usedBytes = usage.all();
            Forgotten forgotten = log.isLoading()
                    ? forgetter.lastResortWhileLoading(current, room, log)
                    : forgetter.lastResort(current, room, List.of(log));
            reportLastResort(current, usedBytes, forgotten);
            wake();
        }
    }

    void wake() {
        Ticker running = ticker;
        if (running != null) {
            running.wake();
        }
    }

    /**
     * Counts the state, and packs and forgets what has to go. For one thread, which holds no lock.
     *
     * @return the milliseconds until it is due again
     */
    long tick() {
        Policy current = policy;
        long nowMs = jvm.nowMs();
        countLogs(current);
        Jvm.Reading reading = jvm.afterCollection();
        if (current.isOn()) {
            if (nowMs - markedMs >= current.markMs()) {
                mark(current, nowMs);
            }
            count(current, reading, nowMs);
            pack(current);
            forget(current);
        }
        sensors.tick(current);
        // Below the budget each snapshot is whole, so there is nothing to share.
        snapshots.shares().update(isBelowBudget(current) ? List.of() : logs.all());
        steps.tick(current, jvm.nowMs());
        if (oldProducers.catchUp()) {
            return 0;
        }
        if (!current.isOn()) {
            return COUNT_MS;
        }
        long dueInMs = Math.min(countMs(current, reading), sensors.dueInMs(current));
        return Math.min(dueInMs, markedMs + current.markMs() - jvm.nowMs());
    }

    /**
     * Kafka tells the budget when a log's state grows. It does not tell when a transaction ends or
     * a log is emptied. So logs with transactions are counted in each tick. Below the budget, the
     * other logs can wait for the next mark.
     */
    private void countLogs(Policy current) {
        // In mode off, nobody has counted the growth.
        boolean countsAll = !isBelowBudget(current) || current != countedWith;
        countedWith = current;
        for (TrackedLog log : logs.open()) {
            if (countsAll || log.size().transactionBytes() > 0) {
                log.count();
            }
        }
    }

    private boolean isBelowBudget(Policy current) {
        return usage.packedEntries() == 0 && usage.all() <= current.limits().budget();
    }

    private long countMs(Policy current, Jvm.Reading reading) {
        if (Packer.hasFixedRoom()) {
            return COUNT_IN_TESTS_MS;
        }
        if (HeapPressure.isFilling(reading)) {
            return COUNT_FILLING_HEAP_MS;
        }
        return usage.all() > current.limits().budget() ? COUNT_OVER_BUDGET_MS : COUNT_MS;
    }

    private void mark(Policy current, long nowMs) {
        // A JVM that stood still has served no client meanwhile.
        long elapsedMs = Math.min(nowMs - markedMs, 4 * current.markMs());
        markedMs = nowMs;
        for (TrackedLog log : logs.open()) {
            log.observe(elapsedMs, brokers.leaderEpoch(log.state()), jvm.wallMs(), current.minIdleMs());
            log.endReverifications(nowMs - current.verificationMs());
        }
        refuser.sweep(current, nowMs);
        snapshots.shares().sweep(logs.all());
        if (current.enforces() && usage.firm() > current.limits().budget()) {
            forgetter.removeIdleVerifications(current);
        }
    }

    private void count(Policy current, Jvm.Reading reading, long nowMs) {
        coordinators.update(current, nowMs);
        boolean isHeapNearlyFull = pressure.observe(reading, nowMs);
        if (isHeapNearlyFull && usage.all() < reading.liveBytes() / 2) {
            fullHeap.report(() -> situation.ofFullHeap(current, reading), nowMs);
        }
        packer.update(isHeapNearlyFull, nowMs);
        refuser.update(current, isHeapNearlyFull, nowMs);
    }

    private void pack(Policy current) {
        if (!packer.isDue(current.limits())) {
            return;
        }
        if (current.enforces()) {
            reportPacking(current, usage.all(), packer.packFullest(current.limits()));
        } else {
            steps.needed(Step.PACK, current, usage.all(), 0, StepReporter.NO_IDLE_TIME, jvm.nowMs());
        }
    }

    /** The collector's readings have no part in this, because they may be wrong. */
    private void forget(Policy current) {
        Limits limits = current.limits();
        // The settings may change during each step.
        if (mayForget(current) && usage.packed() > limits.budget()) {
            reportIdle(current, usage.all(), forgetter.forgetHarmless(current));
        }
        makeRoomForTransactions(current);
        long room = roomBelow(current, limits.forgetActiveAbove());
        if (mayForget(current) && usage.packed() > room) {
            long usedBytes = usage.all();
            packer.packAll();
            reportLastResort(current, usedBytes, forgetter.lastResort(current, room, logs.open()));
        }
    }

    private void makeRoomForTransactions(Policy current) {
        long refuseAbove = current.limits().refuseAbove();
        if (refuser.takeRequestForRoom() && usage.firm() >= refuseAbove) {
            long room = roomBelow(current, refuseAbove);
            if (mayForget(current) && usage.packed() >= room) {
                long usedBytes = usage.all();
                packer.packAll();
                reportIdle(current, usedBytes, forgetter.forgetIdle(current, room));
            }
            refuser.setOutOfIdleEntries(usage.firm() >= refuseAbove);
        } else if (usage.firm() < refuseAbove) {
            refuser.setOutOfIdleEntries(false);
        }
    }

    private boolean mayForget(Policy current) {
        return current.enforces() && current == policy;
    }

    private long roomBelow(Policy current, long limit) {
        return current.limits().forPacked(limit, usage.fixed());
    }

    private void reportPacking(Policy current, long usedBytes, long entries) {
        if (entries > 0) {
            steps.needed(Step.PACK, current, usedBytes, entries, StepReporter.NO_IDLE_TIME, jvm.nowMs());
        }
    }

    private void reportIdle(Policy current, long usedBytes, Forgotten forgotten) {
        steps.needed(Step.FORGET_IDLE, current, usedBytes, forgotten.entries(), forgotten.idleMs(), jvm.nowMs());
    }

    private void reportLastResort(Policy current, long usedBytes, Forgotten forgotten) {
        if (forgotten.early() > 0) {
            steps.needed(Step.LAST_RESORT, current, usedBytes, forgotten.early(), forgotten.idleMs(), jvm.nowMs());
        } else if (forgotten.entries() > 0) {
            reportIdle(current, usedBytes, forgotten);
        }
    }

    /** For the line at the broker's start. */
    @Override
    public String toString() {
        return policy.isOn()
                ? "heap budget " + StepMessages.megabytes(policy.limits().budget())
                : "no heap budget";
    }

    /** Counts a failure of a call from Kafka. */
    public void addFault(Throwable cause) {
        faults.add(cause);
    }

    long faults() {
        return faults.count();
    }

    Policy policy() {
        return policy;
    }

    public ProducerState stateOf(Object manager) {
        return logs.stateOf(manager);
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public LogTransactions transactions() {
        return transactions;
    }

    public CleanerBuffer cleanerBuffer() {
        return cleanerBuffer;
    }

    Coordinators coordinators() {
        return coordinators;
    }

    Sensors sensors() {
        return sensors;
    }

    OldProducers oldProducers() {
        return oldProducers;
    }

    Packer packer() {
        return packer;
    }

    Usage usage() {
        return usage;
    }

    Forgetter forgetter() {
        return forgetter;
    }

    Refuser refuser() {
        return refuser;
    }

    StepReporter steps() {
        return steps;
    }
}
