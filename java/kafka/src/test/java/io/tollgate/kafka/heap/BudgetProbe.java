package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.steps.Forgetter;
import java.lang.reflect.Field;
import java.util.function.ObjLongConsumer;

/** Lets tests of other packages reach into a budget. */
public record BudgetProbe(HeapBudget budget) {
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

    public long forgotten() {
        return budget.forgetter.entries();
    }

    public long forgottenEarly() {
        return budget.forgetter.early();
    }

    /** @param watcher gets the partition and the producer ID of each entry that goes */
    @SuppressWarnings("unchecked")
    public void watchForgetter(ObjLongConsumer<String> watcher) throws ReflectiveOperationException {
        Field field = Forgetter.class.getDeclaredField("gone");
        field.setAccessible(true);
        ObjLongConsumer<TrackedLog> gone = (ObjLongConsumer<TrackedLog>) field.get(budget.forgetter);
        field.set(budget.forgetter, (ObjLongConsumer<TrackedLog>) (log, id) -> {
            gone.accept(log, id);
            watcher.accept(log.state().topic() + "-" + log.state().partition(), id);
        });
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
