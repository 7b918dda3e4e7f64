package io.tollgate.kafka.compat;

/** The log of a partition, as {@code Partition.leaderLogIfLocal()} returns it. */
public interface Logs {
    /**
     * Returns whether the partition has state for the producer ID. Takes the log's lock, so the
     * caller must hold no lock of its own.
     */
    boolean hasProducer(Object log, long producerId);

    /** The same for an open transaction of that producer. */
    boolean hasOpenTransaction(Object log, long producerId);
}
