package io.tollgate.kafka.explain;

import io.tollgate.kafka.admit.heap.AdmissionListener;
import io.tollgate.kafka.admit.heap.Ledger;
import io.tollgate.kafka.explain.pressure.BrokerNotes;
import io.tollgate.kafka.explain.pressure.Forecaster;
import io.tollgate.kafka.explain.pressure.HeapDiagnostics;
import io.tollgate.kafka.explain.pressure.StepMessages;
import io.tollgate.kafka.explain.pressure.StepReporter;
import io.tollgate.kafka.explain.removal.RemovalCheck;
import io.tollgate.kafka.explain.removal.RemovalEstimate;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;

/**
 * Tells the operator what happens to producer state, in the log and in JMX. It puts those parts
 * together. They only read the {@link HeapState} and the {@link Ledger}, and decide nothing.
 */
public final class Explainer implements AdmissionListener {
    private final HeapState heap;
    private final BrokerNotes notes = new BrokerNotes();
    private final StockLimitLog stockLimitLog = new StockLimitLog();
    private final HeapLog heapLog;
    private final DiskLog diskLog;
    private final HeapDiagnostics diagnostics;
    private final StepReporter steps;
    private final Forecaster forecaster;
    private final RemovalEstimate removal;
    private final RemovalCheck removalCheck;

    public Explainer(HeapState heap, Ledger ledger) {
        this.heap = heap;
        heapLog = new HeapLog(heap);
        diskLog = new DiskLog(heap.jvm());
        diagnostics = new HeapDiagnostics(heap, ledger, notes);
        steps = new StepReporter(heap.planner(), diagnostics);
        forecaster = new Forecaster(heap, diagnostics, steps);
        removal = new RemovalEstimate(heap);
        removalCheck = new RemovalCheck(heap);
    }

    @Override
    public void refused(Policy policy, long nowMs) {
        steps.refused(policy, heap.usage().all(), nowMs);
    }

    /** Updates what follows from the idle times of the logs. The caller holds no log's lock. */
    public void sampled(long nowMs) {
        removal.update(nowMs);
    }

    /** Ends the steps that are over, and updates the forecast. Call it in each tick. */
    public void tick(Policy policy) {
        steps.tick(policy, heap.jvm().nowMs());
        forecaster.tick(heap.planner().outlook(), heap.jvm().nowMs());
    }

    /** Warns that the heap stays nearly full of something other than producer state. */
    public void heapStaysFull(Policy policy, Jvm.Reading reading) {
        heapLog.staysFull(() -> diagnostics.ofFullHeap(policy, reading));
    }

    /** Notes whether the broker depends on the agent now. Calls must not overlap. */
    public void dependenceChecked(boolean depends) {
        stockLimitLog.update(depends, heap.jvm().windowMs(), heap.jvm().nowMs());
    }

    /** Returns how close producer state is to its limit, as a phrase for a warning. */
    public String describeGauge() {
        return "producer state is " + StepMessages.gauge(diagnostics.gauge());
    }

    public BrokerNotes notes() {
        return notes;
    }

    public HeapLog heapLog() {
        return heapLog;
    }

    public DiskLog diskLog() {
        return diskLog;
    }

    public HeapDiagnostics diagnostics() {
        return diagnostics;
    }

    public StepReporter steps() {
        return steps;
    }

    public Forecaster forecaster() {
        return forecaster;
    }

    public RemovalEstimate removal() {
        return removal;
    }

    public RemovalCheck removalCheck() {
        return removalCheck;
    }
}
