package io.tollgate.kafka.wiring;

import io.tollgate.kafka.admit.heap.Budget;
import io.tollgate.kafka.admit.heap.BudgetMember;
import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.explain.Explainer;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.explain.pressure.HeapDiagnostics;
import io.tollgate.kafka.explain.removal.RemovalCheck;
import io.tollgate.kafka.keep.disk.StoreFiles;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * One broker's membership in the JVM's {@link HeapBudget}, from its startup to its shutdown. It
 * passes the broker's settings to the budget, and publishes the budget's JMX attributes.
 */
final class BrokerMembership implements BudgetMember {
    private final HeapBudget budget;
    private final Planner planner;
    private final Usage usage;
    private final Explainer explainer;
    private final HeapDiagnostics diagnostics;
    /** The broker, or null if its Kafka version does not support the heap budget. */
    private final GuardedBroker broker;

    private final HeapGuard guard;

    /** Registers the JMX attributes. See {@link Budget#newMember}. */
    BrokerMembership(Context context, HeapBudget budget, HeapAdapter adapter, Supplier<List<Leak>> leaks) {
        this.budget = budget;
        this.planner = budget.heap.planner();
        this.usage = budget.heap.usage();
        this.explainer = budget.explainer;
        this.diagnostics = explainer.diagnostics();
        this.broker = adapter == null ? null : new GuardedBroker(adapter, leaks);
        long maxThrottleMs = context.settings().whole(Setting.MAX_THROTTLE);
        this.guard = budget.newGuard(adapter, maxThrottleMs);
        addAttributes(context.beans(), () -> leaks.get().stream().findFirst());
    }

    private void addAttributes(Beans beans, Supplier<Optional<Leak>> leak) {
        StockLimit stockLimit = budget.heap.stockLimit();
        StoreFiles storeFiles = budget.keeper.storage().storeFiles();
        beans.attribute("HeapBudgetBytes", () -> planner.policy().limits().budget());
        beans.attribute("HeapUsedBytes", () -> planner.policy().isOn() ? usage.all() : 0);
        beans.attribute("HeapLimitPercent", () -> diagnostics.gauge().percent());
        beans.attribute("DiskLimitPercent", diagnostics::diskPercent);
        beans.attribute("UnpackedBytes", () -> snapshot().current().of(Kind.UNPACKED));
        beans.attribute("TransactionBytes", () -> snapshot().current().of(Kind.TRANSACTIONS));
        beans.attribute("TransactionalIdBytes", () -> snapshot().current().of(Kind.TRANSACTIONAL_IDS));
        beans.attribute("HeapFailoverBytes", () -> snapshot().failoverBytes());
        beans.attribute("HeapTopKind", diagnostics::topKind);
        beans.attribute("HeapTopTopic", () -> diagnostics.topTopic(leak.get()));
        beans.attribute("HeapTopClient", () -> diagnostics.topClient(leak.get()));
        beans.attribute("HeapTopSource", () -> diagnostics.topSource(leak.get()));
        beans.attribute("HeapFix", diagnostics::fix);
        beans.attribute("PackedEntries", usage::packedEntries);
        beans.attribute("PackedTransactionalIds", () -> usage.ids().packed());
        beans.attribute("PackedBytes", usage::packed);
        beans.attribute("StoredEntries", usage::storedEntries);
        beans.attribute("StoreBytes", usage::storeBytes);
        beans.attribute("StoreWrittenBytes", storeFiles::writtenBytes);
        beans.attribute("StoreBlocked", () -> storeFiles.isBlocked() ? 1L : 0L);
        beans.attribute("PackedFileBytes", budget.disks()::bytes);
        beans.attribute("DiskBytes", usage::diskBytes);
        beans.attribute("Unpacked", usage::unpacks);
        beans.attribute("HeapStep", explainer.steps()::highest);
        beans.attribute("HeapStepTaken", explainer.steps()::highestTaken);
        beans.attribute("HeapNextStep", explainer.forecaster()::nextStep);
        beans.attribute("HeapNextStepSeconds", explainer.forecaster()::nextStepInSeconds);
        beans.attribute("DiskNextStepSeconds", explainer.forecaster()::fullDiskInSeconds);
        beans.attribute("Forgotten", budget.loads()::lost);
        beans.attribute("BeyondStockLimit", () -> stockLimit.dependsOnAgent() ? 1L : 0L);
        beans.attribute(
                "RemovalIdleSeconds", () -> Math.floorDiv(explainer.removal().idleMs(), 1_000L));
        beans.attribute("RemovalHeapBytes", stockLimit::removalHeapBytes);
        beans.removalAnswer(() -> leak.get().isPresent() ? RemovalCheck.LEAKS : answerWithoutLeak());
        beans.attribute("HeapRefusals", guard::refusalsDecided);
        beans.attribute("RefusedForHeap", guard::refusalsSent);
        beans.attribute("HeapSharedAccounts", budget.ledger::sharedAccountUses);
        beans.attribute("ClientSensorBytes", () -> usage.current(Kind.SENSORS));
        beans.attribute("ExpiredClientSensors", budget.keeper.steps().sensors()::expired);
    }

    private String answerWithoutLeak() {
        return broker == null
                ? RemovalCheck.CANNOT_TELL
                : explainer.removalCheck().answer();
    }

    /**
     * Returns the current usage for JMX. It is all zeros while the budget is off, because nothing
     * updates the counts then.
     */
    private UsageSnapshot snapshot() {
        return (planner.policy().isOn() ? usage : new Usage()).snapshot();
    }

    @Override
    public HeapGuard guard() {
        return guard;
    }

    @Override
    public boolean isShortOfHeap() {
        return diagnostics.isShortOfHeap();
    }

    @Override
    public void start(Settings settings) {
        if (broker == null) {
            budget.standBy(settings);
        } else {
            budget.join(broker);
            budget.configure(settings);
            explainer.heapLog().warnIfUnbounded(planner.policy());
            budget.startThread();
        }
    }

    @Override
    public void change(Settings settings) {
        if (broker == null) {
            return;
        }
        Policy before = planner.policy();
        budget.configure(settings);
        explainer.heapLog().changed(before, planner.policy());
    }

    @Override
    public long faults() {
        return budget.heap.faults().count();
    }

    @Override
    public void close() {
        if (broker != null) {
            budget.leave(broker);
        }
    }
}
