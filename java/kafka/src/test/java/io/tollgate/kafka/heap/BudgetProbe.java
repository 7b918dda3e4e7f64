package io.tollgate.kafka.heap;

/** Lets tests of other packages reach into a budget. */
public record BudgetProbe(HeapBudget budget) {
    /** Makes a small log too large for Kafka's own snapshot. It holds until the settings change. */
    public void limitSnapshots(long entries) {
        long bytes = entries * Limits.ENTRY_BYTES;
        budget.shares.configure(new Limits(bytes / 2, bytes, bytes));
    }

    /** @return how many entries it packed */
    public long packAll() {
        return budget.packer.packAll();
    }

    public long unpackings() {
        return budget.packer.unpackings();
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
