package io.tollgate.kafka.lives;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** When each producer of a life has written, by a clock that runs only while an agent does. */
final class Writes {
    /** @param uptimeMs of all runs of the agent together */
    record Write(long uptimeMs, long wallMs, boolean isTransactional) {}

    private record Producer(String partition, long id) {}

    private static final Write NEVER = new Write(0, 0, false);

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
            if (!batch.isMarker()) {
                Producer producer = new Producer(partition, batch.producerId());
                Write write = new Write(uptimeMs, wallMs, batch.kind() == RawBatch.Kind.TRANSACTIONAL);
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
