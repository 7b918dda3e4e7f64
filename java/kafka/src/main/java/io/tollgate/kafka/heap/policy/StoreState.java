package io.tollgate.kafka.heap.policy;

/** Whether packed entries can move from the heap to disk. */
public enum StoreState {
    /** They stay in the heap, because a broker without the agent could hold all producer state. */
    WITHIN_STOCK_LIMIT,
    WRITABLE,
    /** A disk is nearly full, or has failed to take a write. */
    BLOCKED
}
