package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.report.Member;

/** Hears which clients add producer state, and when one has to wait. It decides nothing. */
public interface AdmissionListener {
    /**
     * State was charged to a user.
     *
     * @param client the application's client ID and address, or null if they are unknown
     */
    void charged(String user, Member client, Amounts amounts, Plan plan, long nowMs);

    /** A request has to wait, or would in a mode that refuses. */
    void refused(Policy policy, long nowMs);
}
