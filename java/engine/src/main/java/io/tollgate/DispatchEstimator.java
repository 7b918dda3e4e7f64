package io.tollgate;

/**
 * Estimates how many entries a dispatcher should read for a consumer, from the average number of
 * messages per entry. Every method can be called by any number of threads at once, and only
 * {@link #toJson} allocates.
 *
 * <p>A broker reads entries, and each is a batch of messages. But a consumer's permits count
 * messages. A broker that reads an entry per permit sends a thousand times too much if an entry has
 * a thousand messages (Pulsar's pull request 6719).
 *
 * <pre>{@code
 * DispatchEstimator estimator = DispatchEstimator.create(true);
 * estimator.entriesToRead(1000, 500);  // 1: nothing is known yet
 * estimator.recordPush(100, 1);
 * estimator.entriesToRead(1000, 500);  // 10
 * }</pre>
 *
 * <p>Closing works as in {@link Tollgate}.
 */
public final class DispatchEstimator extends NativeObject {
    private DispatchEstimator(long handle) {
        super(handle);
    }

    /**
     * Creates an estimator that has no average yet. Loads the native library on the first use.
     *
     * @param precise whether the average decides how much is read; in Pulsar it does not by default
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static DispatchEstimator create(boolean precise) {
        NativeLibrary.load(null);
        return new DispatchEstimator(make(precise));
    }

    /**
     * Creates an estimator with an average to start from. The pull request began with 1000, so that
     * the first reads are small.
     *
     * @param precise whether the average decides how much is read
     * @param messagesPerEntry a finite number from 1
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static DispatchEstimator startingAt(boolean precise, double messagesPerEntry) {
        NativeLibrary.load(null);
        return new DispatchEstimator(makeStartingAt(precise, messagesPerEntry));
    }

    /**
     * Counts entries that were sent to the consumer. The new average is 0.9 of the old one plus 0.1
     * of {@code messages / entries}. A push without messages or entries changes nothing.
     *
     * @param messages in all those entries together, at least 0
     * @param entries at least 0
     * @throws IllegalArgumentException for a number below 0
     */
    public void recordPush(long messages, long entries) {
        ensureNotNegative("messages", messages);
        ensureNotNegative("entries", entries);
        recordPush(openHandle(), messages, entries);
    }

    /** Returns the average number of messages per entry; NaN before the first push. */
    public double average() {
        return average(openHandle());
    }

    /** Returns whether the average decides how much is read. */
    public boolean isPrecise() {
        return isPrecise(openHandle());
    }

    /**
     * Returns the number of entries to read: {@code permits / max(average, 1)}, rounded up. It is
     * the number of permits if this estimator is not precise, and otherwise 1 while there is no
     * average. It is at least 1, and at most the read batch size. Without permits it is 0.
     *
     * @param permits messages that the consumer can take; may be negative
     * @param readBatchSize entries read at once, at least 0; 0 counts as 1
     * @throws IllegalArgumentException for a read batch below 0
     */
    public int entriesToRead(long permits, int readBatchSize) {
        ensureNotNegative("read_batch_size", readBatchSize);
        return entriesToRead(openHandle(), permits, readBatchSize);
    }

    /**
     * Returns a JSON object for the consumer's statistics:
     * {@code {"avgMessagesPerEntry":12.5,"precise":true}}. The average is null before the first
     * push.
     */
    public String toJson() {
        return toJson(openHandle());
    }

    // Implemented in src/jni/dispatch.rs.

    private static native long make(boolean precise);

    private static native long makeStartingAt(boolean precise, double messagesPerEntry);

    private native void recordPush(long handle, long messages, long entries);

    private native double average(long handle);

    private native boolean isPrecise(long handle);

    private native String toJson(long handle);

    private native int entriesToRead(long handle, long permits, int readBatchSize);
}
