package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.TrackedLog;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Removes the verification entries whose transactional writes have long ended, if refusals are
 * about to begin. Until then they stay as in Kafka, where they keep a first batch that is retried
 * late from being overtaken. They cannot bring a refusal, so the gauge leaves them out.
 */
public final class IdleVerifications {
    private IdleVerifications() {}

    /** Removes them from these open logs. The caller holds no log's lock. */
    public static void remove(Plan plan, Collection<TrackedLog> logs, long wallMs) {
        Policy policy = plan.policy();
        if (!policy.allows(Capability.DROP_VERIFICATIONS) || !plan.isNearRefusals()) {
            return;
        }
        for (TrackedLog log : logs) {
            if (log.size().verifications() > 0) {
                log.times().removeVerifications(idleMs(policy), wallMs);
            }
        }
    }

    /**
     * Returns how many of them these open logs have. It is 0 if the mode removes none, or if they
     * are too few to be worth a walk under each log's lock. The caller holds no log's lock.
     */
    public static long count(Policy policy, Collection<TrackedLog> logs, long wallMs) {
        long all = logs.stream().mapToLong(log -> log.size().verifications()).sum();
        boolean areMany = all * Limits.VERIFICATION_BYTES >= Plan.slackOf(policy.limits());
        if (!policy.allows(Capability.DROP_VERIFICATIONS) || !areMany) {
            return 0;
        }
        AtomicLong idle = new AtomicLong();
        for (TrackedLog log : logs) {
            if (log.size().verifications() > 0) {
                log.withLock(() -> idle.addAndGet(log.verifications().countBefore(wallMs - idleMs(policy))));
            }
        }
        return idle.get();
    }

    private static long idleMs(Policy policy) {
        return Math.max(policy.windowMs(), policy.verificationMs());
    }
}
