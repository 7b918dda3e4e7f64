package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ProducerState;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Removes the verifications of one log that no request needs any more. A <i>verification</i> is
 * Kafka's {@code VerificationStateEntry}. A log keeps one for a transactional write from the check
 * with its coordinator until the append. If that write never succeeds, the verification stays until
 * it expires.
 */
public final class Verifications {
    private final ProducerState state;
    /**
     * The time of the latest request that reused a verification, by producer ID. Kafka keeps only
     * the time of the first request.
     */
    private final Map<Long, Long> reusedMs = new ConcurrentHashMap<>();

    Verifications(ProducerState state) {
        this.state = state;
    }

    /**
     * Notes that a request uses a verification that an earlier request has left. The caller holds
     * the log's lock.
     */
    public void reuse(long producerId, long nowMs) {
        reusedMs.put(producerId, nowMs);
    }

    int reused() {
        return reusedMs.size();
    }

    public void endRequestsBefore(long timeMs) {
        reusedMs.values().removeIf(requestMs -> requestMs < timeMs);
    }

    /** Counts those that {@link #removeBefore} would remove. The caller holds the log's lock. */
    public long countBefore(long wallMs) {
        AtomicLong count = new AtomicLong();
        state.removeVerifications(wallMs, producerId -> {
            count.addAndGet(reusedMs.containsKey(producerId) ? 0 : 1);
            // Each of them stays.
            return true;
        });
        return count.get();
    }

    /**
     * Removes the verifications from before this time of the wall clock, except those that a recent
     * request has used again. The caller holds the log's lock.
     */
    void removeBefore(long wallMs) {
        state.removeVerifications(wallMs, reusedMs::containsKey);
    }
}
