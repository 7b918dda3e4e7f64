package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.Faults;

/**
 * What the agent knows about the producer state in this JVM: the logs, their totals, and the plan
 * for those totals. Every part of the heap budget works on this one object, which takes no action
 * itself.
 */
public final class HeapState {
    private final Jvm jvm;
    private final Parts parts;
    private final Faults faults = new Faults();
    private final BackgroundThread thread;
    private final Usage usage = new Usage();
    private final StockLimit stockLimit = new StockLimit(usage);
    private final Planner planner;
    private final SnapshotShares shares;
    private final Brokers brokers = new Brokers();
    private final TrackedLogs logs;
    private final Coordinators coordinators;

    public HeapState(Jvm jvm, Parts parts) {
        this.jvm = jvm;
        this.parts = parts;
        this.thread = new BackgroundThread(jvm, faults);
        this.planner = new Planner(jvm, usage, parts, thread::wake);
        this.shares = new SnapshotShares(planner, usage, stockLimit);
        this.logs = new TrackedLogs(usage, jvm::pause);
        this.coordinators = new Coordinators(brokers, logs, usage, thread::wake, parts);
    }

    public Jvm jvm() {
        return jvm;
    }

    public Parts parts() {
        return parts;
    }

    public Faults faults() {
        return faults;
    }

    public BackgroundThread thread() {
        return thread;
    }

    public Usage usage() {
        return usage;
    }

    public StockLimit stockLimit() {
        return stockLimit;
    }

    public Planner planner() {
        return planner;
    }

    public SnapshotShares shares() {
        return shares;
    }

    public Brokers brokers() {
        return brokers;
    }

    public TrackedLogs logs() {
        return logs;
    }

    public Coordinators coordinators() {
        return coordinators;
    }
}
