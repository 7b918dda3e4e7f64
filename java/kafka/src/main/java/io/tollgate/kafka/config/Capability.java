package io.tollgate.kafka.config;

import java.util.EnumSet;
import java.util.Set;

/** What the agent may do. {@link #allowed} is the table of docs/settings.md, row by row. */
public enum Capability {
    /** Look at requests, and keep track of whose producers are new. */
    WATCH,
    /** Delay or refuse a user that is over its quota. */
    THROTTLE,
    /** Count the state against the heap's budget. */
    COUNT,
    /**
     * All that loses nothing: pack entries, move them to disk, split snapshots, and remove idle
     * sensors.
     */
    PACK,
    /** Remove idle verifications sooner than Kafka would. */
    DROP_VERIFICATIONS,
    /** Refuse requests while the heap is in danger. */
    REFUSE;

    private static final Set<Capability> NEED_BUDGET = Set.of(COUNT, PACK, DROP_VERIFICATIONS, REFUSE);
    private static final Set<Capability> NEED_ENGINE = Set.of(WATCH, THROTTLE, REFUSE);
    private static final Set<Capability> TO_FIT_INTO_HEAP = Set.of(COUNT, PACK);

    /** On a running broker that lacks nothing. */
    static Set<Capability> of(Mode mode) {
        return switch (mode) {
            case ENFORCE -> EnumSet.allOf(Capability.class);
            case PACK -> EnumSet.of(WATCH, COUNT, PACK);
            case OBSERVE -> EnumSet.of(WATCH, COUNT);
            case OFF -> EnumSet.noneOf(Capability.class);
        };
    }

    /** Whether the agent may {@link #WATCH}. Only the mode and the native library decide that. */
    public static boolean watches(Settings settings, Parts parts) {
        return allowed(Conditions.of(settings, parts, false, false), Phase.RUNNING)
                .contains(WATCH);
    }

    public static Set<Capability> allowed(Conditions conditions, Phase phase) {
        Set<Capability> allowed = of(conditions.mode());
        if (!conditions.hasShare()) {
            allowed.removeAll(NEED_BUDGET);
        }
        // The disks may hold more than the heap can, and a stored mode arrives after the loads.
        if (phase == Phase.LOADING && conditions.hasPacked()) {
            allowed.addAll(TO_FIT_INTO_HEAP);
        }
        if (!conditions.fits()) {
            allowed.removeAll(NEED_BUDGET);
        }
        if (!conditions.hasEngine()) {
            allowed.removeAll(NEED_ENGINE);
        }
        return allowed;
    }
}
