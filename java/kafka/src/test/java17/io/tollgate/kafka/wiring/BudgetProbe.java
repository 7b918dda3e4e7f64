package io.tollgate.kafka.wiring;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.admit.heap.Refuser;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.explain.pressure.Forecaster;
import io.tollgate.kafka.explain.pressure.HeapDiagnostics;
import io.tollgate.kafka.explain.pressure.StepReporter;
import io.tollgate.kafka.explain.removal.RemovalCheck;
import io.tollgate.kafka.explain.removal.RemovalEstimate;
import io.tollgate.kafka.keep.disk.DiskSpace;
import io.tollgate.kafka.keep.disk.Mover;
import io.tollgate.kafka.keep.disk.StoreFiles;
import io.tollgate.kafka.keep.pack.Packer;
import io.tollgate.kafka.keep.pack.Sensors;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.state.Coordinators;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.Usage;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLong;

/** Gives the tests of other packages the package-private parts of a {@link HeapBudget}. */
public record BudgetProbe(HeapBudget budget) {
    public Usage usage() {
        return budget.heap.usage();
    }

    public Planner planner() {
        return budget.heap.planner();
    }

    public Ledger ledger() {
        return budget.ledger;
    }

    public Refuser refuser() {
        return budget.refuser;
    }

    public HeapDiagnostics diagnostics() {
        return budget.explainer.diagnostics();
    }

    public StepReporter steps() {
        return budget.explainer.steps();
    }

    public Forecaster forecaster() {
        return budget.explainer.forecaster();
    }

    public Coordinators coordinators() {
        return budget.heap.coordinators();
    }

    public Packer packer() {
        return budget.keeper.steps().packer();
    }

    public Mover mover() {
        return budget.keeper.storage().mover();
    }

    public StoreFiles storeFiles() {
        return budget.keeper.storage().storeFiles();
    }

    public Sensors sensors() {
        return budget.keeper.steps().sensors();
    }

    public RemovalEstimate removal() {
        return budget.explainer.removal();
    }

    public RemovalCheck removalCheck() {
        return budget.explainer.removalCheck();
    }

    public DiskSpace space() {
        return budget.keeper.storage().space();
    }

    /** Runs one tick of the background thread, and returns the milliseconds until the next. */
    public long tick() {
        return budget.keeper.tick();
    }

    public void join(GuardedBroker broker) {
        budget.join(broker);
    }

    public void stop() {
        budget.keeper.stop();
    }

    /** Returns a guard that can only admit state: it has no broker to ask about a request. */
    public HeapGuard guardWithoutAdapter() {
        return budget.newGuard(null, 0);
    }

    public long packedEntries() {
        return budget.heap.usage().packedEntries();
    }

    /** @return how many entries it packed */
    public long packAll() {
        return budget.keeper.steps().packer().packDownTo(0);
    }

    public long unpacks() {
        return budget.heap.usage().unpacks();
    }

    public long storedEntries() {
        return budget.heap.usage().storedEntries();
    }

    /** Lets the budget count an index of this size, without the store that it would belong to. */
    public void pretendIndex(long bytes) {
        AtomicLong index = assertDoesNotThrow(() -> {
            Field field = Usage.class.getDeclaredField("indexBytes");
            field.setAccessible(true);
            return (AtomicLong) field.get(budget.heap.usage());
        });
        budget.heap.usage().add(Kind.PACKED, bytes - index.getAndSet(bytes));
    }

    public long faults() {
        return budget.heap.faults().count();
    }

    public long packedBytes() {
        return budget.heap.usage().packed();
    }

    public long usedBytes() {
        return budget.heap.usage().all();
    }
}
