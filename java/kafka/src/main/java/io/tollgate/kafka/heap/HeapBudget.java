package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.snapshot.DiskSpace;
import io.tollgate.kafka.heap.snapshot.Disks;
import io.tollgate.kafka.heap.snapshot.RemovalEstimate;
import io.tollgate.kafka.heap.snapshot.SavedClocks;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.heap.snapshot.SnapshotShares;
import io.tollgate.kafka.heap.snapshot.Snapshots;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.state.Coordinators;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Forecaster;
import io.tollgate.kafka.heap.steps.Forgetter;
import io.tollgate.kafka.heap.steps.HeapDiagnostics;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.Sensors;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.heap.steps.StepReporter;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.seen.OldProducers;
import java.util.function.BooleanSupplier;

/**
 * The budget of one JVM's heap. It puts the parts together, and runs its thread from the first
 * broker's settings until the last broker has left. So it leaves tools alone. It has no rule of its
 * own, and no part knows it.
 */
public final class HeapBudget {
    // For BudgetMember and for tests:
    final Jvm jvm;
    final Faults faults = new Faults();
    final Usage usage = new Usage();
    final Planner planner;
    final Ledger ledger = new Ledger();
    final SnapshotShares shares = new SnapshotShares();
    final HeapDiagnostics diagnostics;
    final StepReporter steps;
    final Forecaster forecaster;
    final Coordinators coordinators;
    final Packer packer;
    final Forgetter forgetter;
    final Refuser refuser;
    final Sensors sensors;
    final RemovalEstimate removal;
    final DiskSpace space;
    final Tick tick;

    private final Parts parts;
    private final Brokers brokers = new Brokers();
    private final LogEvents events;
    private final Disks disks;
    private final Snapshots snapshots;
    private final SnapshotLoads loads;
    private final CleanerBuffer cleanerBuffer;

    private volatile Ticker ticker;

    /**
     * @param oldProducers is shown the logs, and each entry that is added or forgotten
     * @param canPack whether all hooks that packing needs fit this Kafka
     */
    public HeapBudget(Jvm jvm, Parts parts, OldProducers oldProducers, BooleanSupplier canPack) {
        this.jvm = jvm;
        this.parts = parts;
        planner = new Planner(jvm, usage, parts, ForcedPacking::override, this::wake);
        TrackedLogs logs = new TrackedLogs(usage, jvm::pause);
        diagnostics = new HeapDiagnostics(jvm, planner, brokers, logs, usage, ledger, parts);
        steps = new StepReporter(planner, diagnostics);
        forecaster = new Forecaster(brokers, logs, usage, diagnostics, steps);
        coordinators = new Coordinators(brokers, logs, usage, this::wake, parts);
        UsageCounter counter = new UsageCounter(jvm, brokers, logs, usage, ledger, coordinators, diagnostics);
        packer = new Packer(jvm, planner, logs, usage, steps);
        forgetter = new Forgetter(jvm, planner, logs, usage, steps, oldProducers::record);
        refuser = new Refuser(jvm, planner, brokers, usage, ledger, steps);
        sensors = new Sensors(usage, jvm, steps, planner, parts);
        space = new DiskSpace(jvm, logs, usage, shares);
        disks = new Disks(jvm, planner, logs, space, canPack, faults::add);
        SavedClocks clocks = new SavedClocks(jvm, logs, space, faults::add);
        cleanerBuffer =
                new CleanerBuffer(jvm, () -> planner.latest(Phase.LOADING).policy(), usage::allAsUnpacked);
        events = new LogEvents(
                jvm,
                planner,
                brokers,
                logs,
                usage,
                packer,
                forgetter,
                refuser,
                shares,
                disks,
                clocks,
                oldProducers,
                cleanerBuffer,
                this::wake,
                faults);
        snapshots = new Snapshots(jvm, planner, logs, usage, shares, disks, space);
        loads = new SnapshotLoads(logs, usage, shares, disks, packer, forgetter, oldProducers, cleanerBuffer::hold);
        removal = new RemovalEstimate(planner, logs, shares, snapshots);
        tick = new Tick(
                jvm,
                planner,
                brokers,
                counter,
                packer,
                forgetter,
                refuser,
                sensors,
                snapshots,
                clocks,
                removal,
                steps,
                forecaster,
                oldProducers,
                cleanerBuffer);
        configured(Settings.DEFAULTS);
    }

    /** If a JVM has several brokers, the settings that came last hold for all. */
    public synchronized void configure(Settings settings) {
        planner.guard(settings);
        configured(settings);
    }

    /**
     * Call it for a broker that runs without the budget. Unless another broker uses the budget, it
     * then acts only in loads, and only if the disks have held packed entries.
     */
    public synchronized void standBy(Settings settings) {
        if (brokers.isEmpty()) {
            stopThread();
            planner.standBy(settings);
            configured(settings);
        }
    }

    private void configured(Settings settings) {
        shares.configure(Policy.limitsForLoads(settings, jvm.heapBytes(), jvm.workingBytes()));
        snapshots.resume();
        wake();
    }

    public synchronized void startThread() {
        if (ticker == null) {
            ticker = jvm.startTicker(
                    "tollgate-heap", () -> ForcedPacking.shorten(tick.run(), planner.policy()), faults::add);
        }
    }

    /** The clocks and threads of this budget, for the guards that use it. */
    public Jvm jvm() {
        return jvm;
    }

    public Parts parts() {
        return parts;
    }

    synchronized void join(GuardedBroker broker) {
        brokers.add(broker);
        planner.setStarting(brokers.isStarting());
        sensors.watch(broker.adapter().sensors());
    }

    synchronized void leave(GuardedBroker broker) {
        brokers.remove(broker);
        sensors.unwatch(broker.adapter().sensors());
        if (brokers.isEmpty()) {
            stop();
        }
    }

    /** The policy stays, because Kafka writes its last snapshots after this. */
    synchronized void stop() {
        snapshots.stop();
        stopThread();
    }

    private void stopThread() {
        if (ticker != null) {
            ticker.close();
            ticker = null;
        }
    }

    private void wake() {
        Ticker running = ticker;
        if (running != null) {
            running.wake();
        }
    }

    // What the hooks call:

    /** Whether packing is known to work on this Kafka. Only then does it hear of entries. */
    public boolean isPackingCompatible() {
        return planner.conditions().fits();
    }

    public LogEvents events() {
        return events;
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public SnapshotLoads loads() {
        return loads;
    }

    public Disks disks() {
        return disks;
    }

    public CleanerBuffer cleanerBuffer() {
        return cleanerBuffer;
    }

    /** Counts a failure of a call from Kafka. */
    public void addFault(Throwable cause) {
        faults.add(cause);
    }

    /** For the line at the broker's start. */
    @Override
    public String toString() {
        Policy policy = planner.policy();
        return policy.isOn()
                ? "heap budget " + StepMessages.megabytes(policy.limits().budget())
                : "no heap budget";
    }
}
