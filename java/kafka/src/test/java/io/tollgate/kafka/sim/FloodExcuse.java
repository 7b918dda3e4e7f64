package io.tollgate.kafka.sim;

/**
 * The limits that docs/heap.md states for its promises. A {@link FloodRun} needs an excuse if a
 * promise fails within such a limit. An excuse that becomes common may hide a fault.
 */
enum FloodExcuse {
    // There was too much state:
    /** Another mode, a restart or a larger share has let it in. */
    INHERITED_STATE_BEYOND_CEILING(5),
    /** Only transaction state is refused to make room for a failover. */
    FAILOVER_BESIDE_OTHER_PINNED_STATE(0.5),
    VERY_UNEVEN_RACKS(0.5),
    /** Nobody could refuse the entries, and within the stock limit they do not move to disk. */
    PACKED_WITHIN_STOCK_LIMIT(1),

    // There was too much state, or the log directory failed:
    /** The disk took no entries, and they came from a load, another leader or another mode. */
    BLOCKED_STORE_WITHOUT_REFUSALS(5),

    // A light client was refused:
    MANY_ADDRESSES(2.5),
    JOB_IS_LARGE_FOR_THE_BUDGET(0.8);

    /** The measured rate, and a margin for the error of that measurement. */
    private final double percentOfFloods;

    FloodExcuse(double percentOfFloods) {
        this.percentOfFloods = percentOfFloods;
    }

    /** How many of these floods may need it: three standard deviations above its rate. */
    int limit(int floods) {
        double expected = floods * percentOfFloods / 100;
        return (int) Math.ceil(expected + 3 * Math.sqrt(expected));
    }
}
