package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.removal.RemovalCheck;
import io.tollgate.kafka.heap.snapshot.DiskSpace;
import io.tollgate.kafka.heap.snapshot.Mover;
import io.tollgate.kafka.heap.snapshot.RemovalEstimate;
import io.tollgate.kafka.heap.snapshot.StoreFiles;
import io.tollgate.kafka.heap.state.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.state.Coordinators;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Forecaster;
import io.tollgate.kafka.heap.steps.HeapDiagnostics;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Sensors;
import io.tollgate.kafka.heap.steps.StepReporter;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicLong;

/** Gives the tests of other packages the package-private parts of a {@link HeapBudget}. */
public record BudgetProbe(HeapBudget budget) {
    public static final long CALM_TICK_MS = Tick.CALM_MS;
    public static final long BUSY_TICK_MS = Tick.BUSY_MS;

    public Usage usage() {
        return budget.usage;
    }

    public Planner planner() {
        return budget.planner;
    }

    public Ledger ledger() {
        return budget.ledger;
    }

    public HeapDiagnostics diagnostics() {
        return budget.diagnostics;
    }

    public StepReporter steps() {
        return budget.steps;
    }

    public Forecaster forecaster() {
        return budget.forecaster;
    }

    public Coordinators coordinators() {
        return budget.coordinators;
    }

    public Packer packer() {
        return budget.packer;
    }

    public Mover mover() {
        return budget.mover;
    }

    public StoreFiles storeFiles() {
        return budget.storeFiles;
    }

    public Sensors sensors() {
        return budget.sensors;
    }

    public RemovalEstimate removal() {
        return budget.removal;
    }

    public RemovalCheck removalCheck() {
        return budget.removalCheck;
    }

    public DiskSpace space() {
        return budget.space;
    }

    /** Runs one tick of the background thread, and returns the milliseconds until the next. */
    public long tick() {
        return budget.tick.run();
    }

    public void join(GuardedBroker broker) {
        budget.join(broker);
    }

    public void stop() {
        budget.stop();
    }

    /** Returns a guard that can only admit state: it has no broker to ask about a request. */
    public HeapGuard guardWithoutAdapter() {
        return new HeapGuard(budget.planner, budget.coordinators, budget.refuser, null, 0);
    }

    public long packedEntries() {
        return budget.usage.packedEntries();
    }

    /** @return how many entries it packed */
    public long packAll() {
        return budget.packer.packDownTo(0);
    }

    public long unpacks() {
        return budget.usage.unpacks();
    }

    public long storedEntries() {
        return budget.usage.storedEntries();
    }

    /** Lets the budget count an index of this size, without the store that it would belong to. */
    public void pretendIndex(long bytes) {
        AtomicLong index = assertDoesNotThrow(() -> {
            Field field = Usage.class.getDeclaredField("indexBytes");
            field.setAccessible(true);
            return (AtomicLong) field.get(budget.usage);
        });
        budget.usage.add(Kind.PACKED, bytes - index.getAndSet(bytes));
    }

    public long faults() {
        return budget.faults.count();
    }

    public long packedBytes() {
        return budget.usage.packed();
    }

    public long usedBytes() {
        return budget.usage.all();
    }
}
