package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.policy.ForcedPacking;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.removal.RemovalCheck;
import io.tollgate.kafka.heap.snapshot.Dependence;
import io.tollgate.kafka.heap.snapshot.DiskSpace;
import io.tollgate.kafka.heap.snapshot.Disks;
import io.tollgate.kafka.heap.snapshot.Mover;
import io.tollgate.kafka.heap.snapshot.RemovalEstimate;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.heap.snapshot.Snapshots;
import io.tollgate.kafka.heap.snapshot.StoreFiles;
import io.tollgate.kafka.heap.state.BackgroundThread;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.state.Coordinators;
import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.SnapshotShares;
import io.tollgate.kafka.heap.state.StockLimit;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.ClientCharges;
import io.tollgate.kafka.heap.steps.Forecaster;
import io.tollgate.kafka.heap.steps.HeapDiagnostics;
import io.tollgate.kafka.heap.steps.Merger;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.Sensors;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.heap.steps.StepReporter;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.seen.OldProducers;
import java.util.function.BooleanSupplier;

/**
 * The root object of the heap budget, of which each JVM has one. It creates and connects the
 * components, and has no rule of its own. No component refers back to it.
 *
 * <p>It runs the <i>background thread</i> ({@code tollgate-heap}), which counts, packs and moves
 * entries. That thread runs from the first broker's startup to the last broker's shutdown. So
 * Kafka's command line tools, which may load the agent too, get no thread.
 */
public final class HeapBudget {
    // These fields are package-private for BudgetMember and for tests.
    final Jvm jvm;
    final Faults faults;
    final Usage usage;
    final StockLimit stockLimit;
    final Planner planner;
    final Ledger ledger = new Ledger();
    final HeapDiagnostics diagnostics;
    final StepReporter steps;
    final Forecaster forecaster;
    final Coordinators coordinators;
    final Packer packer;
    final Mover mover;
    final StoreFiles storeFiles;
    final Refuser refuser;
    final Sensors sensors;
    final RemovalEstimate removal;
    final RemovalCheck removalCheck;
    final DiskSpace space;
    final Tick tick;

    private final Parts parts;
    private final Brokers brokers;
    private final BackgroundThread thread;
    private final SnapshotShares shares;
    private final IdPacker ids;
    private final ResponseAllowance responses;
    private final IdWalks idWalks;
    private final ProducerLists producerLists;
    private final Merger merger;
    private final LogEvents events;
    private final Disks disks;
    private final Dependence dependence;
    private final Snapshots snapshots;
    private final SnapshotLoads loads;
    private final CleanerBuffer cleanerBuffer;

    /**
     * Creates a budget that is off until {@link #configure} is called.
     *
     * @param oldProducers the record of the producer IDs that this broker has seen, which the
     *     budget keeps up to date
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public HeapBudget(Jvm jvm, Parts parts, OldProducers oldProducers, BooleanSupplier canPack) {
        this.jvm = jvm;
        this.parts = parts;
        HeapState heap = new HeapState(jvm, parts);
        faults = heap.faults();
        usage = heap.usage();
        stockLimit = heap.stockLimit();
        planner = heap.planner();
        shares = heap.shares();
        brokers = heap.brokers();
        thread = heap.thread();
        ClientCharges clientCharges = new ClientCharges();
        diagnostics = new HeapDiagnostics(heap, ledger, clientCharges);
        steps = new StepReporter(planner, diagnostics);
        forecaster = new Forecaster(heap, diagnostics, steps);
        coordinators = heap.coordinators();
        space = new DiskSpace(heap);
        UsageCounter counter = new UsageCounter(heap, space, diagnostics);
        packer = new Packer(heap, steps);
        dependence = new Dependence(heap, space);
        ids = new IdPacker(heap, dependence, steps);
        responses = ResponseAllowance.ofFreeHeap(jvm, planner, usage, stockLimit);
        idWalks = new IdWalks(heap, responses);
        producerLists = new ProducerLists(shares, responses);
        merger = new Merger(heap);
        refuser = new Refuser(heap, ledger, clientCharges, steps);
        sensors = new Sensors(heap, steps);
        disks = new Disks(heap, space, canPack);
        storeFiles = new StoreFiles(heap, space);
        mover = new Mover(heap, storeFiles, steps);
        cleanerBuffer =
                new CleanerBuffer(jvm, () -> planner.latest(Phase.LOADING).policy(), usage::allAsUnpacked);
        events = new LogEvents(
                heap, packer, mover, refuser, producerLists, disks, storeFiles, oldProducers, cleanerBuffer);
        snapshots = new Snapshots(heap, disks, space);
        loads = new SnapshotLoads(heap, disks, packer, mover, oldProducers, cleanerBuffer::hold);
        removal = new RemovalEstimate(heap);
        removalCheck = new RemovalCheck(heap);
        tick = new Tick(
                heap,
                counter,
                packer,
                ids,
                merger,
                mover,
                refuser,
                sensors,
                snapshots,
                removal,
                dependence,
                steps,
                forecaster,
                oldProducers,
                cleanerBuffer);
        configured(Settings.DEFAULTS);
    }

    /**
     * Applies a broker's settings. If a JVM has several brokers, the latest settings hold for all.
     */
    public synchronized void configure(Settings settings) {
        planner.guard(settings);
        configured(settings);
    }

    /**
     * Switches the budget off, because the agent does not guard this broker's heap. It keeps the
     * settings, which it needs to load logs that an earlier run has packed. If another broker in
     * this JVM uses the budget, it does nothing.
     */
    public synchronized void standBy(Settings settings) {
        if (brokers.isEmpty()) {
            thread.stop();
            planner.standBy(settings);
            configured(settings);
        }
    }

    private void configured(Settings settings) {
        Limits loadLimits = Policy.limitsForLoads(settings, jvm.heapBytes(), jvm.workingBytes());
        shares.configure(loadLimits);
        stockLimit.configure(
                Policy.stockLimit(settings, jvm.heapBytes(), jvm.workingBytes()),
                new StockLimit.StockHeap(
                        jvm.heapBytes(), settings.kafka().cleanerBytes() + jvm.workingBytes(), loadLimits));
        thread.wake();
    }

    public synchronized void startThread() {
        thread.start(() -> ForcedPacking.shorten(tick.run(), planner.policy()));
    }

    /** Returns the access to the JVM's clocks and threads, which tests replace. */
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
        // The latest tick may be seconds ago.
        dependence.update();
        brokers.remove(broker);
        sensors.unwatch(broker.adapter().sensors());
        if (brokers.isEmpty()) {
            stop();
        }
    }

    /**
     * Stops the background thread. Kafka can still write its last producer snapshots afterwards,
     * including their packed entries.
     */
    synchronized void stop() {
        snapshots.stop();
        thread.stop();
    }

    /**
     * Notes that a broker without a guard shuts down. It may have loaded packed entries, so its
     * last snapshots need the same care as those of a guarded broker.
     */
    public synchronized void stopUnguarded() {
        if (brokers.isEmpty()) {
            snapshots.stop();
        }
    }

    // The hooks in Kafka's classes call the methods below.

    /**
     * Whether packing is known to work on this Kafka version. If not, the agent does not count
     * Kafka's entries.
     */
    public boolean isPackingCompatible() {
        return planner.conditions().fits();
    }

    public LogEvents events() {
        return events;
    }

    public IdPacker ids() {
        return ids;
    }

    public IdWalks idWalks() {
        return idWalks;
    }

    public ProducerLists producerLists() {
        return producerLists;
    }

    public ResponseAllowance responses() {
        return responses;
    }

    public Merger merger() {
        return merger;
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

    public Dependence dependence() {
        return dependence;
    }

    public CleanerBuffer cleanerBuffer() {
        return cleanerBuffer;
    }

    /** Counts an internal error that a hook has caught. */
    public void addFault(Throwable cause) {
        faults.add(cause);
    }

    /** Returns the size of the budget as text, for the log message at the broker's startup. */
    @Override
    public String toString() {
        Policy policy = planner.policy();
        return policy.isOn()
                ? "heap budget " + StepMessages.megabytes(policy.limits().budget())
                : "no heap budget";
    }
}
