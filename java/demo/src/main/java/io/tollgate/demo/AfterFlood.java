package io.tollgate.demo;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.util.List;
import javax.management.JMException;

/**
 * What the guarded broker has when the flood is over.
 *
 * @param refused requests that the agent refused for the heap
 * @param packedEntries entries that are packed, in the heap or on disk
 * @param packedBytes the heap that they take
 * @param storedEntries how many of them are on disk
 * @param storeBytes the disk space that those take
 * @param retryRecognised whether the broker recognised a retry of the flood's first batch
 * @param status what the command status printed
 */
record AfterFlood(
        long refused,
        long packedEntries,
        long packedBytes,
        long storedEntries,
        long storeBytes,
        boolean retryRecognised,
        String status) {
    /** For a broker that has failed or has no agent. */
    static AfterFlood unanswered(long refused) {
        return new AfterFlood(refused, 0, 0, 0, 0, false, "");
    }

    static AfterFlood of(BrokerProcess broker, FirstBatch first) throws IOException, JMException, InterruptedException {
        return new AfterFlood(
                Guarded.total(broker, "HeapRefusals"),
                Guarded.total(broker, "PackedEntries"),
                Guarded.total(broker, "PackedBytes"),
                Guarded.total(broker, "StoredEntries"),
                Guarded.total(broker, "StoreBytes"),
                first.isRetryRecognised(),
                Status.of(List.of(broker)).output());
    }
}
