package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;

/**
 * Lets tests on real brokers pack entries without a flood. It overrides the plan and the time of
 * the next tick, and changes neither unless its system property is set.
 */
final class ForcedPacking {
    /** Null, or the bytes that stay unpacked whatever the budget. */
    private static final Long UNPACKED_BYTES = Long.getLong("tollgate.test.unpacked.bytes");

    private static final long TICK_MS = 20;

    private ForcedPacking() {}

    static Plan override(Plan plan) {
        if (UNPACKED_BYTES == null) {
            return plan;
        }
        Plan.SizeLimit unpacked = new Plan.SizeLimit(UNPACKED_BYTES, 0, UNPACKED_BYTES);
        return new Plan(
                plan.policy(),
                plan.usage(),
                unpacked,
                plan.canGrowUnpackedLimit(),
                plan.evictionTiers(),
                plan.sensorLimit(),
                plan.rateLimitedKinds(),
                plan.pools());
    }

    static long shorten(long pauseMs, Policy policy) {
        return UNPACKED_BYTES != null && policy.isOn() ? Math.min(pauseMs, TICK_MS) : pauseMs;
    }
}
