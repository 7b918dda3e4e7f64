package io.tollgate.kafka.keep.plan;

import java.util.List;
import java.util.Map;

/**
 * Whether packed entries can move from the heap to disk.
 *
 * @param isBeyondStockLimit if not, they all stay in the heap, because a broker without the agent
 *     could hold all producer state
 * @param blocked the log directories that are nearly full, or have failed to take a write. Each has
 *     the bytes of its logs' packed entries in the heap
 * @param disks the use of each disk whose logs have packed entries or packed files
 */
public record StoreState(boolean isBeyondStockLimit, Map<String, Long> blocked, List<DiskUse> disks) {
    public static final StoreState WITHIN_STOCK_LIMIT = new StoreState(false, Map.of(), List.of());

    /** Returns the bytes of the packed entries that wait in the heap for a blocked directory. */
    long blockedBytes() {
        return blocked.values().stream().mapToLong(Long::longValue).sum();
    }
}
