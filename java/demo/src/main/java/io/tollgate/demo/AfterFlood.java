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
 * @param forgotten entries that the agent forgot
 * @param retryRecognised whether the broker recognised a retry of the flood's first batch
 * @param status what the command status printed
 */
record AfterFlood(
        long refused, long forgotten, long packedEntries, long packedBytes, boolean retryRecognised, String status) {
    /** For a broker that has failed or has no agent. */
    static AfterFlood unanswered(long refused, long forgotten) {
        return new AfterFlood(refused, forgotten, 0, 0, false, "");
    }

    static AfterFlood of(BrokerProcess broker, FirstBatch first) throws IOException, JMException, InterruptedException {
        return new AfterFlood(
                Guarded.total(broker, "HeapRefusals"),
                Guarded.total(broker, "Forgotten"),
                Guarded.total(broker, "PackedEntries"),
                Guarded.total(broker, "PackedBytes"),
                first.isRetryRecognised(),
                Status.of(List.of(broker)).output());
    }
}
