package io.tollgate.kafka.heap.sim;

/**
 * The limits that docs/heap.md states for its promises. A {@link FloodRun} needs an excuse if a
 * promise fails within such a limit. An excuse that becomes common may hide a fault.
 */
enum FloodExcuse {
    // Entries were forgotten below one budget:
    TRANSACTIONS_DISPLACE_ENTRIES(11),

    // An active entry was forgotten:
    UNGUARDED_LEADER(6),
    BEYOND_REFUSAL_THRESHOLD_AFTER_A_CHANGE(7),
    INHERITED_STATE_IN_HEADROOM(0.3),

    // There was too much state:
    INHERITED_STATE_BEYOND_LAST_RESORT(5),
    INHERITED_SENSORS(0.5),
    VERY_UNEVEN_RACKS(0.5),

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
