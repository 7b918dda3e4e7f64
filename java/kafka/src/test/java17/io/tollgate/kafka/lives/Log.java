package io.tollgate.kafka.lives;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** An open log of Kafka. Its background tasks wait until {@link #runBackground}. */
public interface Log {
    /** The default of producer.id.expiration.ms. */
    int DAY_MS = 86_400_000;

    /** What a broker knows of a log beside its files. */
    record Checkpoint(long startOffset, long recoveryPoint) {
        Checkpoint min(Checkpoint other) {
            return new Checkpoint(
                    Math.min(startOffset, other.startOffset), Math.min(recoveryPoint, other.recoveryPoint));
        }
    }

    interface Opener {
        Log open(Path folder, LongSupplier nowMs, boolean wasClean, Checkpoint checkpoint, int expirationMs)
                throws Exception;
    }

    /** For all later appends. */
    void setLeaderEpoch(int epoch);

    /** @return the offsets that the client gets, or its error */
    String appendAsLeader(RawBatch batch, short transactionVersion) throws Exception;

    String appendAsFollower(List<RawBatch> batches) throws Exception;

    /** Keeps the high watermark where it is, or lets it follow each append again. */
    void holdHighWatermark(boolean isHeld) throws Exception;

    void setHighWatermark(long offset) throws Exception;

    long lastStableOffset() throws Exception;

    void roll() throws Exception;

    void takeSnapshot() throws Exception;

    void flush() throws Exception;

    void runBackground();

    /** As kafka-configs does. */
    void setExpiration(int expirationMs);

    void expire() throws Exception;

    void truncateTo(long offset) throws Exception;

    void deleteBefore(long offset) throws Exception;

    /**
     * With Kafka's own cleaner.
     *
     * @param joins false if the segments count as too large to be joined
     */
    void compact(boolean joins) throws Exception;

    /** As a broker that stops. */
    void close() throws Exception;

    /** Leaves the files as they are. */
    void abandon() throws Exception;

    long endOffset() throws Exception;

    Checkpoint checkpoint() throws Exception;

    /** What consumers and operators see: offsets, and open transactions. */
    String status() throws Exception;

    /** Whether the log has reported its directory as failed. */
    boolean isOffline();

    /** The entries in the agent's store. */
    long storedEntries() throws Exception;

    /** The size of the files of the agent's store. */
    long storeBytes() throws Exception;

    /** The runs of the agent's store. */
    int runs() throws Exception;

    /** As Kafka gets it from its map of producers. */
    int entryCount() throws Exception;

    /** As the metric ProducerIdCount. */
    int producerIdCount();

    /** As a truncation asks, before it decides to replay. */
    boolean isEmpty();

    int openTransactions() throws Exception;

    /** The number of ended transactions that the log keeps until the high watermark passes them. */
    int endedTransactions() throws Exception;

    /** Unpacks nothing, and leaves the store as it is. */
    Map<Long, Entry> entries() throws Exception;

    /** What the log cleaner would get for each of these producers. */
    List<String> cleanersView(List<Long> producerIds) throws Exception;
}
