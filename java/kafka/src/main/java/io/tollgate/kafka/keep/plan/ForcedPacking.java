package io.tollgate.kafka.keep.plan;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Lets tests on real brokers pack entries without a flood. If its system property is set, it
 * overrides the limit on unpacked entries, and runs the background thread more often. Otherwise it
 * changes nothing.
 */
public final class ForcedPacking {
    /** The bytes of entries that may stay unpacked, whatever the budget. Null outside tests. */
    private static final Long UNPACKED_BYTES = Long.getLong("tollgate.test.unpacked.bytes");

    /** Whether all packed entries move to disk, also within the stock limit. */
    private static final boolean MOVES_ALL = Boolean.getBoolean("tollgate.test.store");

    /** Whether half of all lookups of a finished transactional ID race with its packing. */
    private static final boolean RETIRES = Boolean.getBoolean("tollgate.test.retire");

    private static final long TICK_MS = 20;

    private ForcedPacking() {}

    public static Plan override(Plan plan) {
        if (UNPACKED_BYTES == null) {
            return plan;
        }
        SizeLimit unpacked = new SizeLimit(UNPACKED_BYTES, 0, UNPACKED_BYTES);
        return new Plan(
                plan.policy(),
                plan.usage(),
                unpacked,
                plan.canGrowUnpackedLimit(),
                MOVES_ALL ? new SizeLimit(0, 0, 0) : plan.packedLimit(),
                plan.sensorLimit(),
                plan.pinned(),
                plan.rateLimitedKinds());
    }

    /** Whether each finished transactional ID is packed, whatever the budget. */
    public static boolean packsAll() {
        return UNPACKED_BYTES != null;
    }

    public static boolean retiresNow() {
        return RETIRES && ThreadLocalRandom.current().nextBoolean();
    }

    public static long shorten(long pauseMs, Policy policy) {
        return UNPACKED_BYTES != null && policy.isOn() ? Math.min(pauseMs, TICK_MS) : pauseMs;
    }
}
