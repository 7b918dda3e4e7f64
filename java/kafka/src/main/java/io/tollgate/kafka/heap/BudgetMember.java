package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.policy.UsageSnapshot;
import io.tollgate.kafka.heap.removal.RemovalCheck;
import io.tollgate.kafka.heap.state.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.Suspect;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * One broker's membership in the JVM's {@link HeapBudget}, from its startup to its shutdown. It
 * passes the broker's settings to the budget, and publishes the budget's JMX attributes.
 */
public final class BudgetMember implements AutoCloseable {
    private final HeapBudget budget;
    /** The broker, or null if its Kafka version does not support the heap budget. */
    private final GuardedBroker broker;

    private final HeapGuard guard;

    /**
     * Registers the JMX attributes. The broker joins the budget only in {@link #start}.
     *
     * @param adapter the access to the broker, or null if its Kafka version does not support the
     *     heap budget. All requests then pass
     * @param newIds maps a user's name to a phrase for warnings, which says how many new producer
     *     IDs that user has created
     */
    public BudgetMember(Context context, HeapBudget budget, HeapAdapter adapter, UnaryOperator<String> newIds) {
        this.budget = budget;
        this.broker = adapter == null ? null : new GuardedBroker(adapter, newIds);
        long maxThrottleMs = context.settings().whole(Setting.MAX_THROTTLE);
        this.guard = new HeapGuard(budget.planner, budget.coordinators, budget.refuser, adapter, maxThrottleMs);
        addAttributes(context.beans());
    }

    private void addAttributes(Beans beans) {
        beans.attribute(
                "HeapBudgetBytes", () -> budget.planner.policy().limits().budget());
        beans.attribute("HeapUsedBytes", () -> budget.planner.policy().isOn() ? budget.usage.all() : 0);
        beans.attribute("HeapLimitPercent", () -> budget.diagnostics.gauge().percent());
        beans.attribute("DiskLimitPercent", budget.diagnostics::diskPercent);
        beans.attribute("UnpackedBytes", () -> snapshot().current().of(Kind.UNPACKED));
        beans.attribute("TransactionBytes", () -> snapshot().current().of(Kind.TRANSACTIONS));
        beans.attribute("TransactionalIdBytes", () -> snapshot().current().of(Kind.TRANSACTIONAL_IDS));
        beans.attribute("HeapFailoverBytes", () -> snapshot().failoverBytes());
        beans.attribute("HeapTopKind", budget.diagnostics::topKind);
        beans.attribute("HeapTopTopic", budget.diagnostics::topTopic);
        beans.attribute("HeapTopClient", budget.diagnostics::topClient);
        beans.attribute("HeapTopSource", budget.diagnostics::topSource);
        beans.attribute("HeapFix", budget.diagnostics::fix);
        beans.attribute("PackedEntries", budget.usage::packedEntries);
        beans.attribute("PackedTransactionalIds", () -> budget.usage.ids().packed());
        beans.attribute("PackedBytes", budget.usage::packed);
        beans.attribute("StoredEntries", budget.usage::storedEntries);
        beans.attribute("StoreBytes", budget.usage::storeBytes);
        beans.attribute("StoreWrittenBytes", budget.storeFiles::writtenBytes);
        beans.attribute("StoreBlocked", () -> budget.storeFiles.isBlocked() ? 1L : 0L);
        beans.attribute("PackedFileBytes", budget.disks()::bytes);
        beans.attribute("DiskBytes", budget.usage::diskBytes);
        beans.attribute("Unpacked", budget.usage::unpacks);
        beans.attribute("HeapStep", budget.steps::highest);
        beans.attribute("HeapStepTaken", budget.steps::highestTaken);
        beans.attribute("HeapNextStep", budget.forecaster::nextStep);
        beans.attribute("HeapNextStepSeconds", budget.forecaster::nextStepInSeconds);
        beans.attribute("DiskNextStepSeconds", budget.forecaster::fullDiskInSeconds);
        beans.attribute("Forgotten", budget.loads()::lost);
        beans.attribute("BeyondStockLimit", () -> budget.stockLimit.dependsOnAgent() ? 1L : 0L);
        beans.attribute("RemovalIdleSeconds", () -> Math.floorDiv(budget.removal.idleMs(), 1_000L));
        beans.attribute("RemovalHeapBytes", budget.stockLimit::removalHeapBytes);
        beans.removalAnswer(broker == null ? () -> RemovalCheck.CANNOT_TELL : budget.removalCheck::answer);
        beans.attribute("HeapRefusals", guard::refusalsDecided);
        beans.attribute("RefusedForHeap", guard::refusalsSent);
        beans.attribute("HeapSharedAccounts", budget.ledger::sharedAccountUses);
        beans.attribute("ClientSensorBytes", () -> budget.usage.current(Kind.SENSORS));
        beans.attribute("ExpiredClientSensors", budget.sensors::expired);
    }

    /**
     * Returns the current usage for JMX. It is all zeros while the budget is off, because nothing
     * updates the counts then.
     */
    private UsageSnapshot snapshot() {
        return (budget.planner.policy().isOn() ? budget.usage : new Usage()).snapshot();
    }

    /** Returns the guard that this broker's requests ask before they add producer state. */
    public HeapGuard guard() {
        return guard;
    }

    /**
     * Returns the application that has added most entries lately, if it may be a leak. It may if
     * the broker packs entries, or if its user has brought many new producer IDs.
     */
    public Optional<Suspect> possibleLeak(Predicate<String> hasManyIds) {
        return budget.diagnostics
                .topClientOfEntries()
                .filter(suspect -> budget.usage.packedEntries() > 0 || hasManyIds.test(suspect.user()));
    }

    public void start(Settings settings) {
        if (broker == null) {
            budget.standBy(settings);
        } else {
            budget.join(broker);
            budget.configure(settings);
            warnIfUnbounded(budget.planner.policy());
            budget.startThread();
        }
    }

    public void change(Settings settings) {
        if (broker == null) {
            return;
        }
        Policy before = budget.planner.policy();
        budget.configure(settings);
        Policy after = budget.planner.policy();
        if (!after.limits().equals(before.limits())) {
            AgentLog.notice(
                    after.isOn()
                            ? "Tollgate's heap budget is now "
                                    + StepMessages.megabytes(after.limits().budget())
                            : "Tollgate's heap budget is now off, so producer state can fill the heap");
            warnIfUnbounded(after);
        }
    }

    private void warnIfUnbounded(Policy policy) {
        if (policy.limits().ceiling() >= budget.jvm.heapBytes()) {
            AgentLog.warn("Tollgate's heap budget is too large: the heap would be full before refusals take effect,"
                    + " so a flood can still run this broker out of memory. Lower " + Setting.HEAP_SHARE.key
                    + ", or remove it");
        }
    }

    /** Returns the number of unexpected exceptions in the heap budget's code. */
    public long faults() {
        return budget.faults.count();
    }

    @Override
    public void close() {
        if (broker != null) {
            budget.leave(broker);
        }
    }
}
