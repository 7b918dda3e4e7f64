package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.keep.plan.Policy;

/** Hears when a client has to wait. It decides nothing. */
public interface AdmissionListener {
    /** A request has to wait, or would in a mode that refuses. */
    void refused(Policy policy, long nowMs);
}
