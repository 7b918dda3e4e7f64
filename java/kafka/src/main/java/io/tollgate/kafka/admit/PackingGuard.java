package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.heap.Budget;
import io.tollgate.kafka.admit.heap.BudgetMember;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.report.Context;
import java.util.List;

/**
 * Protects a broker on which the native library does not load. Only the engine in that library can
 * tell new producers from known ones, so this guard checks no requests and refuses none. The agent
 * still packs entries and moves them to disk, to keep within its heap budget, because that code is
 * plain Java.
 */
public final class PackingGuard implements BrokerGuard {
    private final Context context;
    private final BudgetMember heap;
    private final Status status;

    public PackingGuard(Settings settings, Budget budget, HeapAdapter adapter) {
        this.context = Context.of(settings, budget.jvm()::nowMs);
        this.heap = budget.newMember(context, adapter, List::of);
        this.status = new Status(context, heap, budget.parts());
        try {
            heap.start(settings);
            context.beans().addOwnTotals();
        } catch (Throwable e) {
            close();
            throw e;
        }
    }

    @Override
    public void change(Settings settings) {
        status.change(settings.mode(), () -> heap.change(settings));
    }

    @Override
    public void close() {
        heap.close();
        context.beans().close();
    }
}
