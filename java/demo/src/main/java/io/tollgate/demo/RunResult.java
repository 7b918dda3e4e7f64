package io.tollgate.demo;

import io.tollgate.it.broker.Outcome;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RogueProducers;
import java.util.List;

/**
 * Result of the run on one broker.
 *
 * @param processRuns whether the broker's process still ran at the end
 * @param producerIds the newest reading
 * @param heapAfterGcMb after a full collection at the end; the newest reading if the broker failed
 * @param heapAtStartMb after a full collection before the load
 * @param seconds from the first message to the last reading
 * @param endedAtS when the broker acknowledged the last message before it failed, on the samples'
 *     time axis; null if it has not failed
 * @param rawS how long the raw clients ran
 * @param warning the agent's first log lines about packing, the leak and the move to disk, if any
 * @param afterRestart null if the broker has failed or has no agent
 * @param lastError the well-behaved client's newest error; empty if there was none
 */
record RunResult(
        Outcome outcome,
        boolean processRuns,
        long producerIds,
        double heapAfterGcMb,
        double heapAtStartMb,
        AfterFlood afterFlood,
        double seconds,
        Double endedAtS,
        double rawS,
        WellBehaved.Totals wellBehaved,
        String lastError,
        Restarts.Totals restarts,
        RogueProducers.Totals rogueProducers,
        Flood.Totals raw,
        String warning,
        BrokerRestart afterRestart,
        List<Phase> phases,
        List<Sample> samples) {
    record Phase(String name, double fromS, double toS) {}

    RunResult with(BrokerRestart restart) {
        return new RunResult(
                outcome,
                processRuns,
                producerIds,
                heapAfterGcMb,
                heapAtStartMb,
                afterFlood,
                seconds,
                endedAtS,
                rawS,
                wellBehaved,
                lastError,
                restarts,
                rogueProducers,
                raw,
                warning,
                restart,
                phases,
                samples);
    }

    /** @return the messages of both well-behaved clients that the broker acknowledged */
    long acknowledged() {
        return wellBehaved.acknowledged() + restarts.delivered();
    }

    /** @return the messages that they had to send again */
    long retries() {
        return wellBehaved.retries() + restarts.retries();
    }
}
