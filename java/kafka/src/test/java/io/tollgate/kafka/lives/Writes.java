package io.tollgate.kafka.lives;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** When each producer of a life has written, by a clock that runs only while an agent does. */
final class Writes {
    /** @param uptimeMs of all runs of the agent together */
    record Write(long uptimeMs, long wallMs, boolean isTransactional, short epoch) {
        /**
         * A marker of a later epoch leaves an entry only the time at which the leader wrote that
         * marker. A new replica may fetch it hours after that.
         */
        Write endedBy(RawBatch marker) {
            long writtenMs = Math.max(0, marker.timeMs());
            return marker.epoch() > epoch && writtenMs < wallMs
                    ? new Write(uptimeMs, writtenMs, isTransactional, epoch)
                    : this;
        }
    }

    private record Producer(String partition, long id) {}

    private static final Write NEVER = new Write(0, 0, false, (short) 0);

    private final Map<Producer, Write> first = new HashMap<>();
    private final Map<Producer, Write> sinceReplay = new HashMap<>();
    private long uptimeMs;

    long uptimeMs() {
        return uptimeMs;
    }

    void pass(long ms) {
        uptimeMs += ms;
    }

    void stored(String partition, List<RawBatch> batches, long wallMs) {
        for (RawBatch batch : batches) {
            Producer producer = new Producer(partition, batch.producerId());
            if (batch.isMarker()) {
                first.computeIfPresent(producer, (same, write) -> write.endedBy(batch));
                sinceReplay.computeIfPresent(producer, (same, write) -> write.endedBy(batch));
            } else {
                Write write = new Write(uptimeMs, wallMs, batch.kind() == RawBatch.Kind.TRANSACTIONAL, batch.epoch());
                first.putIfAbsent(producer, write);
                sinceReplay.put(producer, write);
            }
        }
    }

    /** A startup or a truncation can bring back any older entry of a producer. */
    void willReplay(String partition) {
        sinceReplay.keySet().removeIf(producer -> producer.partition.equals(partition));
    }

    /** Returns the oldest write from which the producer's entry can stem. */
    Write of(String partition, long producerId) {
        Producer producer = new Producer(partition, producerId);
        return sinceReplay.getOrDefault(producer, first.getOrDefault(producer, NEVER));
    }
}
