package io.tollgate.kafka.wiring;

import io.tollgate.kafka.admit.heap.Budget;
import io.tollgate.kafka.admit.heap.BudgetMember;
import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.admit.heap.Refuser;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.explain.Explainer;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.explain.pressure.StepMessages;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.Keeper;
import io.tollgate.kafka.keep.LogEvents;
import io.tollgate.kafka.keep.disk.Dependence;
import io.tollgate.kafka.keep.disk.Disks;
import io.tollgate.kafka.keep.disk.Snapshots;
import io.tollgate.kafka.keep.list.IdWalks;
import io.tollgate.kafka.keep.list.ProducerLists;
import io.tollgate.kafka.keep.list.ResponseAllowance;
import io.tollgate.kafka.keep.load.CleanerBuffer;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.keep.pack.IdPacker;
import io.tollgate.kafka.keep.pack.Merger;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.report.Context;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The root object of the heap budget, of which each JVM has one. It creates and connects the
 * components, and has no rule of its own. No component refers back to it.
 */
public final class HeapBudget implements Budget {
    // These fields are package-private for BrokerMembership and for tests.
    final HeapState heap;
    final Ledger ledger = new Ledger();
    final Explainer explainer;
    final Refuser refuser;
    final Keeper keeper;

    /**
     * Creates a budget that is off until {@link #configure} is called.
     *
     * @param oldProducers the record of the producer IDs that this broker has seen, which the
     *     budget keeps up to date
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public HeapBudget(Jvm jvm, Parts parts, OldProducers oldProducers, BooleanSupplier canPack) {
        heap = new HeapState(jvm, parts);
        explainer = new Explainer(heap, ledger);
        refuser = new Refuser(heap, ledger, explainer);
        keeper = new Keeper(heap, new EventRouter(jvm, oldProducers, refuser, explainer), canPack);
    }

    /** Applies a broker's settings. See {@link Keeper#configure}. */
    public void configure(Settings settings) {
        keeper.configure(settings);
    }

    /** Switches the budget off. See {@link Keeper#standBy}. */
    public void standBy(Settings settings) {
        keeper.standBy(settings);
    }

    public void startThread() {
        keeper.startThread();
    }

    @Override
    public Jvm jvm() {
        return heap.jvm();
    }

    @Override
    public Parts parts() {
        return heap.parts();
    }

    @Override
    public BudgetMember newMember(Context context, HeapAdapter adapter, Supplier<List<Leak>> leaks) {
        return new BrokerMembership(context, this, adapter, leaks);
    }

    HeapGuard newGuard(HeapAdapter adapter, long maxThrottleMs) {
        return new HeapGuard(
                heap.planner(), heap.coordinators(), refuser, adapter, maxThrottleMs, explainer::describeGauge);
    }

    void join(GuardedBroker broker) {
        explainer.notes().add(broker);
        keeper.join(broker.adapter());
    }

    void leave(GuardedBroker broker) {
        keeper.leave(broker.adapter());
        explainer.notes().remove(broker);
    }

    /** Notes that a broker without a guard shuts down. See {@link Keeper#stopUnguarded}. */
    public void stopUnguarded() {
        keeper.stopUnguarded();
    }

    // The hooks in Kafka's classes call the methods below.

    /**
     * Whether packing is known to work on this Kafka version. If not, the agent does not count
     * Kafka's entries.
     */
    public boolean isPackingCompatible() {
        return heap.planner().conditions().fits();
    }

    public LogEvents events() {
        return keeper.events();
    }

    public IdPacker ids() {
        return keeper.steps().ids();
    }

    public IdWalks idWalks() {
        return keeper.listings().idWalks();
    }

    public ProducerLists producerLists() {
        return keeper.listings().producerLists();
    }

    public ResponseAllowance responses() {
        return keeper.listings().allowance();
    }

    public Merger merger() {
        return keeper.steps().merger();
    }

    public Snapshots snapshots() {
        return keeper.storage().snapshots();
    }

    public SnapshotLoads loads() {
        return keeper.loads();
    }

    public Disks disks() {
        return keeper.storage().disks();
    }

    public Dependence dependence() {
        return keeper.storage().dependence();
    }

    public CleanerBuffer cleanerBuffer() {
        return keeper.cleanerBuffer();
    }

    /** Counts an internal error that a hook has caught. */
    public void addFault(Throwable cause) {
        heap.faults().add(cause);
    }

    /** Returns the size of the budget as text, for the log message at the broker's startup. */
    @Override
    public String toString() {
        Policy policy = heap.planner().policy();
        return policy.isOn()
                ? "heap budget " + StepMessages.megabytes(policy.limits().budget())
                : "no heap budget";
    }
}
