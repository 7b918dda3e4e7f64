package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Tells when the entries of one log were last written. A rollback needs that, to keep the newest
 * producers and to say how recent the others are.
 *
 * <p>An entry has no arrival time, and its client chooses the timestamps of its records. So this
 * class regularly takes a <i>sample</i> of the log's end offset. A sample <i>covers</i> an entry
 * whose last offset is below it: that entry has been idle since the sample. Idle time passes only
 * while the partition has a leader. At all other times, a client may be waiting to retry a batch.
 *
 * <p>Bounded: {@value #MAX_SAMPLES} samples, which thin out with their age. A missing sample only
 * makes entries look younger. Not thread-safe.
 */
final class WriteTimes {
    static final int MAX_SAMPLES = 64;
    /**
     * The age in milliseconds beyond which samples need not be told apart. It is twice Kafka's
     * default expiration of producer IDs.
     */
    private static final long MAX_AGE_MS = 2 * 86_400_000L;

    /**
     * The log's end offset at one moment.
     *
     * @param clockMs that moment by this clock, which stops while clients cannot write
     * @param wallMs that moment by the wall clock
     */
    private record OffsetSample(long clockMs, long endOffset, long wallMs) {
        /**
         * Whether the entry has been idle since this sample. A transaction marker changes an
         * entry's timestamp but not its offset, so a transactional entry must be older in both.
         */
        boolean covers(PackedEntry entry) {
            return entry.lastOffset() < endOffset && (!entry.isTransactional() || entry.lastTimeMs() < wallMs);
        }

        /** Returns this sample with its end offset capped at the given offset. */
        OffsetSample upTo(long offset) {
            return new OffsetSample(clockMs, Math.min(endOffset, offset), wallMs);
        }
    }

    /** The samples, oldest first. */
    private final List<OffsetSample> samples = new ArrayList<>();

    private long clockMs;
    private int leaderEpoch = HeapAdapter.NO_LEADER;

    /**
     * Advances the clock, and takes a sample.
     *
     * @param elapsedMs the time since the last call. The clock ignores it unless the partition had
     *     the same leader at both calls
     */
    void observe(long elapsedMs, int leaderEpoch, long endOffset, long wallMs, long windowMs) {
        if (leaderEpoch != HeapAdapter.NO_LEADER && leaderEpoch == this.leaderEpoch) {
            clockMs += elapsedMs;
        }
        this.leaderEpoch = leaderEpoch;
        if (!samples.isEmpty() && samples.get(samples.size() - 1).clockMs == clockMs) {
            samples.remove(samples.size() - 1);
        }
        samples.add(new OffsetSample(clockMs, endOffset, wallMs));
        if (samples.size() > MAX_SAMPLES) {
            samples.remove(leastNeeded(windowMs));
        }
    }

    /**
     * Returns the index of the sample to drop when there are too many. It drops old samples that
     * lie close together first, and spares those younger than {@code windowMs} if it can.
     */
    private int leastNeeded(long windowMs) {
        if (age(1) > Math.max(MAX_AGE_MS, windowMs)) {
            return 0;
        }
        int best = 1;
        double smallest = Double.MAX_VALUE;
        for (int i = 1; i < samples.size() - 1 && age(i + 1) >= windowMs; i++) {
            double gap = (double) (age(i - 1) - age(i + 1)) / age(i);
            if (gap < smallest) {
                smallest = gap;
                best = i;
            }
        }
        return best;
    }

    private long age(int sample) {
        return clockMs - samples.get(sample).clockMs;
    }

    /**
     * Removes all samples. Call it when the log has no entries, and so needs none. The samples of
     * one log take up to 2.5 kB, which the budget does not count.
     */
    void reset() {
        samples.clear();
    }

    /**
     * Caps all samples at the new end of a truncated log, because Kafka will reuse the later
     * offsets. Older entries keep their idle time.
     */
    void truncate(long endOffset) {
        samples.replaceAll(sample -> sample.upTo(endOffset));
    }

    /**
     * Returns a time of the wall clock since which at least {@code idleMs} of idle time have
     * passed, even if that clock has jumped. It is {@link Long#MIN_VALUE} if no sample is that old.
     */
    long wallMsBefore(long idleMs, long wallMs) {
        for (int i = samples.size() - 1; i >= 0; i--) {
            if (age(i) >= idleMs) {
                return Math.min(samples.get(i).wallMs, wallMs - idleMs);
            }
        }
        return Long.MIN_VALUE;
    }

    /** Returns a function from an entry to the wall clock's time of its last write. */
    ToLongFunction<PackedEntry> writtenMs(long wallMs) {
        List<OffsetSample> copy = List.copyOf(samples);
        return entry -> writtenMs(entry, copy, wallMs);
    }

    /**
     * Returns the wall clock's time of an entry's last write, as well as the samples tell it. A
     * marker has a broker's timestamp. But a client chooses a record's, so that one counts only
     * within the times of the samples before and after the record.
     */
    private static long writtenMs(PackedEntry entry, List<OffsetSample> samples, long wallMs) {
        if (entry.isTransactional()) {
            return entry.lastTimeMs();
        }
        long earliestMs = Long.MIN_VALUE;
        long latestMs = wallMs;
        for (OffsetSample sample : samples) {
            if (sample.covers(entry)) {
                latestMs = sample.wallMs;
                break;
            }
            earliestMs = sample.wallMs;
        }
        return Math.max(earliestMs, Math.min(entry.lastTimeMs(), latestMs));
    }

    /** Returns the milliseconds for which the entry has been idle at least. */
    long idleMs(PackedEntry entry) {
        for (int i = 0; i < samples.size(); i++) {
            if (samples.get(i).covers(entry)) {
                return age(i);
            }
        }
        return 0;
    }
}
