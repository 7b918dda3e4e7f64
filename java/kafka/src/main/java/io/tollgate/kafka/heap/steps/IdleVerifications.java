package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.TrackedLog;
import java.util.Collection;

/**
 * Removes the verification entries whose transactional writes have long ended, if refusals are
 * about to begin. Until then they stay as in Kafka, where they keep a first batch that is retried
 * late from being overtaken.
 */
public final class IdleVerifications {
    private IdleVerifications() {}

    /** Removes them from these open logs. The caller holds no log's lock. */
    public static void remove(Plan plan, Collection<TrackedLog> logs, long wallMs) {
        Policy policy = plan.policy();
        if (!policy.allows(Capability.DROP_VERIFICATIONS) || !plan.isNearRefusals()) {
            return;
        }
        long idleMs = Math.max(policy.windowMs(), policy.verificationMs());
        for (TrackedLog log : logs) {
            if (log.size().verifications() > 0) {
                log.removeVerifications(idleMs, wallMs);
            }
        }
    }
}
