package io.tollgate.demo;

/**
 * One reading of a run. A value is null if the broker did not answer.
 *
 * @param t seconds since the well-behaved client began
 * @param producerIds producer-state entries (JMX ProducerIdCount)
 * @param packed how many of them are packed; 0 on the stock broker
 * @param stored how many of those are on disk
 * @param heapAfterGcMb heap after the newest garbage collection, MiB
 * @param refused requests that the agent refused for the heap so far; 0 on the stock broker
 * @param sent messages of the well-behaved client so far
 * @param acknowledged how many of them were acknowledged
 * @param errors how many of them failed
 * @param p99Ms 99th percentile of their latency over the last five readings, ms
 */
record Sample(
        double t,
        String phase,
        Long producerIds,
        Long packed,
        Long stored,
        Double heapAfterGcMb,
        Long refused,
        long sent,
        long acknowledged,
        long errors,
        Double p99Ms) {}
