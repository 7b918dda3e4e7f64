package io.tollgate;

import java.io.IOException;

/**
 * The engine's native methods. They are implemented in src/jni. Not API.
 *
 * <p>{@code handle} is the result of {@link #create} or of a restore, and must not be used after
 * {@link #free}. {@link Tollgate} takes care of that. {@code config} is the result of
 * {@link #createConfig}. A handle of 0 gives a fault. {@code id} is the handle of the {@code
 * principal} before it.
 */
final class NativeEngine {
    /**
     * Raise it whenever a native signature or a packed format changes. It is compared with the
     * library's own version on loading.
     */
    static final int ABI_VERSION = 10;

    /** Lengths of the arrays that {@link #stats} and {@link #totals} fill. */
    static final int STATS_COUNTS = 8;

    static final int STATS_GAUGES = 5;
    static final int TOTALS_COUNTS = STATS_COUNTS + 5;

    /** Length of the array that a restore fills. */
    static final int RESTORED_COUNTS = 5;

    /** The engine counts no more of a principal's sources. */
    static final int MAX_SOURCES = 64;

    /** What {@link #waitMs} and {@link #waitMsFrom} return after an internal error. */
    static final long FAULT = -2;

    private NativeEngine() {}

    static native int abiVersion();

    /** @param given a bit for each setting that is not the default, see {@link TollgateConfig} */
    static native long createConfig(
            int given,
            long windowMs,
            int layers,
            double falsePositiveRate,
            double defaultPerHour,
            double defaultBurst,
            long defaultKeyLimit,
            int limiter,
            int maxThrottleMs,
            int maxPrincipals,
            long maxMemoryBytes,
            long seed);

    static native void freeConfig(long config);

    /**
     * @return the false-positive rate; the other components of {@link FilterSize} go to {@code
     *     counts}
     */
    static native double sizeOfFilter(long config, long keys, long[] counts);

    static native long create(long config);

    /** @param counts gets the numbers of {@link Restored} */
    static native long restore(long config, byte[] snapshot, long nowMs, long[] counts) throws IOException;

    static native long restoreFile(long config, String path, long nowMs, long[] counts) throws IOException;

    static native void free(long handle);

    /**
     * Frees the engine once no call is under way. The handle stays good for {@link #free}. With it,
     * the hot calls then answer as after an internal error, and the others throw.
     */
    static native void close(long handle);

    // The hot calls use the JNI environment only if the principal's handle is stale.

    static native long track(long handle, Principal principal, long id, long pid, long nowMs);

    static native long trackFrom(long handle, Principal principal, long id, long source, long pid, long nowMs);

    static native long touch(long handle, Principal principal, long id, long pid, long nowMs);

    static native long remember(long handle, Principal principal, long id, long pid, long nowMs);

    static native long waitMs(long handle, Principal principal, long id, int ahead, long nowMs);

    static native long waitMsFrom(long handle, Principal principal, long id, long source, int ahead, long nowMs);

    static native boolean contains(long handle, Principal principal, long id, long pid, long nowMs);

    // These copy the part of the arrays from `start` up to `end`, and allocate nothing.

    static native void trackMany(
            long handle, Principal principal, long id, long[] keys, int start, int end, long nowMs, long[] decisions);

    static native void trackManyFrom(
            long handle,
            Principal principal,
            long id,
            long source,
            long[] keys,
            int start,
            int end,
            long nowMs,
            long[] decisions);

    // The other calls may allocate, and throw TollgateNativeException on an internal error.

    static native long intern(
            long handle, byte[] name, long length, long w0, long w1, long w2, long w3, long w4, long nowMs);

    static native void setQuota(long handle, byte[] name, long length, double perHour, double burst, long nowMs);

    static native void setUnlimited(long handle, byte[] name, long length, long nowMs);

    static native void clearQuota(long handle, byte[] name, long length, long nowMs);

    static native void setDefaultQuota(long handle, double perHour, double burst, long nowMs);

    static native void clearDefaultQuota(long handle, long nowMs);

    static native void setKeyLimit(long handle, byte[] name, long length, long keys, long nowMs);

    static native void clearKeyLimit(long handle, byte[] name, long length, long nowMs);

    static native void setDefaultKeyLimit(long handle, long keys, long nowMs);

    static native long keyLimit(long handle, Principal principal, long id);

    static native boolean hasOwnLimit(long handle, Principal principal, long id, boolean isQuota);

    static native boolean forget(long handle, Principal principal, long id, long key, long nowMs);

    /** @return the ordinal of a {@link Refusal} */
    static native int refusal(
            long handle, Principal principal, long id, boolean hasSource, long source, long key, long nowMs);

    static native long keyOf(long handle, byte[] bytes, long length, long w0, long w1, long w2, long w3, long w4);

    static native byte[] snapshot(long handle, long nowMs);

    static native void writeSnapshot(long handle, String path, long nowMs) throws IOException;

    static native int sweep(long handle, long nowMs);

    static native void stats(long handle, Principal principal, long id, long nowMs, long[] counts, double[] gauges);

    /** @return the number of sources written, the heaviest first */
    static native int sources(long handle, Principal principal, long id, long nowMs, long[] sources, double[] newPids);

    static native void totals(long handle, long nowMs, long[] counts, double[] gauges);

    static native long ignoredSources(long handle);

    static native long refusedForMemory(long handle);

    static native String[] principals(long handle);
}
