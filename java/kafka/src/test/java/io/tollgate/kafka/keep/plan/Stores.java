package io.tollgate.kafka.keep.plan;

import java.util.List;
import java.util.Map;

/** The states of a store with one log directory, beyond the stock limit. */
public final class Stores {
    public static final StoreState WRITABLE = new StoreState(true, Map.of(), List.of());
    /** All packed entries in the heap belong to the blocked directory. */
    public static final StoreState BLOCKED = new StoreState(true, Map.of("/data", Long.MAX_VALUE), List.of());

    static final List<StoreState> ALL = List.of(StoreState.WITHIN_STOCK_LIMIT, WRITABLE, BLOCKED);

    private Stores() {}
}
