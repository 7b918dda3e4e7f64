package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.Checkpoints;
import io.tollgate.kafka.broker.EndedTransactions;
import io.tollgate.kafka.broker.ProducerState;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.function.LongSupplier;

/**
 * The {@linkplain EndedTransactions ended transactions} of one log, and the high watermark that a
 * merge needs. The agent sees them only once the log has had too many.
 */
public final class EndedInLog {
    private final ProducerState state;
    private volatile NavigableMap<Long, ?> byFirstOffset = Collections.emptyNavigableMap();

    /** Returns the log's high watermark. It is null until the log is open, or a merge needs it. */
    private volatile LongSupplier highWatermark;

    EndedInLog(ProducerState state) {
        this.state = state;
    }

    /** Sets the source of the high watermark, when Kafka has loaded the log. */
    public void follow(LongSupplier ofOpenLog) {
        highWatermark = ofOpenLog;
    }

    /** Notes Kafka's map of the log's ended transactions. */
    public void watch(NavigableMap<Long, ?> ofKafka) {
        byFirstOffset = ofKafka;
    }

    /**
     * Returns how many of them a merge would remove. Without the log's lock, it may be outdated.
     */
    public int excess() {
        return Math.max(0, byFirstOffset.size() - EndedTransactions.MAX);
    }

    /** Merges the oldest. The caller holds the log's lock, unless the log is still loading. */
    public void merge() {
        if (highWatermark == null) {
            long stored = Checkpoints.highWatermark(state);
            highWatermark = () -> stored;
        }
        EndedTransactions.merge(byFirstOffset, highWatermark.getAsLong());
    }
}
