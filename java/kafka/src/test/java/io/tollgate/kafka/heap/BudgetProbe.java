package io.tollgate.kafka.heap;

/** Lets tests of other packages reach into a budget. */
public record BudgetProbe(HeapBudget budget) {
    public void tick() {
        budget.tick.run();
    }

    public long packedEntries() {
        return budget.usage.packedEntries();
    }

    /** @return how many entries it packed */
    public long packAll() {
        return budget.packer.packDownTo(0);
    }

    public long unpackings() {
        return budget.usage.unpackings();
    }

    public long forgotten() {
        return budget.forgetter.entries();
    }

    public long faults() {
        return budget.faults.count();
    }

    public long usedBytes() {
        return budget.usage.all();
    }
}
