package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Removes the verifications of one log that no request needs any more. */
public final class Verifications {
    private final ProducerState state;
    /** The time of the latest request, by producer ID. Kafka keeps only that of the first. */
    private final Map<Long, Long> reusedMs = new ConcurrentHashMap<>();

    Verifications(ProducerState state) {
        this.state = state;
    }

    /** A request needs a verification that is there already. It holds the log's lock. */
    public void reuse(long producerId, long nowMs) {
        reusedMs.put(producerId, nowMs);
    }

    int reused() {
        return reusedMs.size();
    }

    public void endRequestsBefore(long timeMs) {
        reusedMs.values().removeIf(requestMs -> requestMs < timeMs);
    }

    /** Needs the log's lock. Without a mark, nothing is idle. */
    public void removeIdleSince(OffsetSample sample) {
        if (sample != null) {
            state.removeVerifications(sample.wallMs(), reusedMs::containsKey);
        }
    }
}
