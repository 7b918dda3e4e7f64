package io.tollgate;

import java.lang.ref.Reference;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;

/**
 * A Bloom filter whose keys expire. Any number of threads may share it.
 *
 * <pre>{@code
 * try (var seen = LayeredBloomFilter.create(1_000_000, Duration.ofHours(1), 0.001)) {
 *     seen.insert("order-17");   // true: it is new
 *     seen.insert("order-17");   // false
 *     seen.contains("order-18"); // false
 * }
 * }</pre>
 *
 * <p>A key stays for at least the window after its last insert, and at most a third longer. If more
 * keys come than expected, the filter grows and keeps its false-positive rate. At its {@linkplain
 * Builder#maxMemoryBytes memory limit} it forgets its oldest keys early, and counts them in {@link
 * #lostKeys}.
 *
 * <p>A string and its UTF-8 bytes are one key. The integer 7 and the string "7" are two.
 *
 * <p>After {@link #close} calls throw {@link IllegalStateException}, and calls under way end as
 * usual. The native memory is freed with the last of them, or without {@code close} once this
 * object is unreachable. A call throws {@link TollgateNativeException} after an internal error.
 */
public final class LayeredBloomFilter extends NativeObject {
    private final InstantSource clock;

    private LayeredBloomFilter(long handle, InstantSource clock) {
        super(handle, LayeredBloomFilter::free);
        this.clock = clock;
    }

    /**
     * Creates an empty filter. Loads the native library on the first use.
     *
     * @param expectedKeys different keys in each window, 1 to ten billion
     * @param window how long a key stays at least, a second to 30 days
     * @param falsePositiveRate the share of new keys that may pass as known, 0.000001 to 0.5
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static LayeredBloomFilter create(long expectedKeys, Duration window, double falsePositiveRate) {
        return builder(expectedKeys, window, falsePositiveRate).build();
    }

    /** Takes the arguments of {@link #create}, and lets you set the memory limit and the clock. */
    public static Builder builder(long expectedKeys, Duration window, double falsePositiveRate) {
        return new Builder(expectedKeys, window, falsePositiveRate);
    }

    /**
     * Adds a key, or starts its window again.
     *
     * @return true if the key was new. If several threads bring it at once, only one gets true. A
     *     false positive gets false
     */
    public boolean insert(String key) {
        return insert(KeyBytes.of(key));
    }

    /** Does the same as {@link #insert(String)} for bytes. */
    public boolean insert(byte[] key) {
        ensureOpen();
        try {
            return insert(handle, key, key.length, ClockReading.of(clock));
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** Does the same as {@link #insert(String)} for an integer. */
    public boolean insert(long key) {
        ensureOpen();
        try {
            return insert(handle, null, key, ClockReading.of(clock));
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /**
     * Returns whether the key is in the filter, or is a false positive. This does not start the
     * key's window again.
     */
    public boolean contains(String key) {
        return contains(KeyBytes.of(key));
    }

    /** Does the same as {@link #contains(String)} for bytes. */
    public boolean contains(byte[] key) {
        ensureOpen();
        try {
            return contains(handle, key, key.length, ClockReading.of(clock));
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** Does the same as {@link #contains(String)} for an integer. */
    public boolean contains(long key) {
        ensureOpen();
        try {
            return contains(handle, null, key, ClockReading.of(clock));
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** Returns the bytes that the filter holds now, outside the heap. */
    public long memoryBytes() {
        ensureOpen();
        try {
            return memoryBytes(handle);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /**
     * Returns about how many keys were forgotten early to stay within the memory limit. While this
     * is 0, the filter has had no false negative.
     */
    public long lostKeys() {
        ensureOpen();
        try {
            return lostKeys(handle);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** Frees the native memory as soon as no call is under way. Closing twice does nothing. */
    @Override
    public void close() {
        super.close();
        try {
            close(handle);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    /** The settings of a filter. Not thread-safe. */
    public static final class Builder {
        private final long expectedKeys;
        private final Duration window;
        private final double falsePositiveRate;
        private boolean hasMaxMemory;
        private long maxMemoryBytes;
        private InstantSource clock;

        private Builder(long expectedKeys, Duration window, double falsePositiveRate) {
            this.expectedKeys = expectedKeys;
            this.window = Objects.requireNonNull(window, "window");
            this.falsePositiveRate = falsePositiveRate;
        }

        /**
         * Sets the limit up to which the filter grows. Default: 16 times what the expected keys
         * take if they come evenly and once each, but at least 64 MiB.
         */
        public Builder maxMemoryBytes(long bytes) {
            hasMaxMemory = true;
            maxMemoryBytes = bytes;
            return this;
        }

        /**
         * Replaces the system's monotonic clock, in a test for example. If the clock goes back, the
         * filter's time stands still until it has caught up. A time before 1970 counts as 1970.
         */
        public Builder clock(InstantSource clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Creates an empty filter. Loads the native library on the first use.
         *
         * @throws IllegalArgumentException names the setting, its value and its range. The expected
         *     keys must fit into the memory limit
         * @throws TollgateNativeException if the native library cannot be used
         */
        public LayeredBloomFilter build() {
            NativeLibrary.load(null);
            long handle = make(
                    expectedKeys,
                    window.getSeconds(),
                    window.getNano(),
                    falsePositiveRate,
                    hasMaxMemory,
                    maxMemoryBytes,
                    ClockReading.of(clock));
            return new LayeredBloomFilter(handle, clock);
        }
    }

    // Implemented in src/jni/simple. A key is null and an integer, or an array and its length.

    private static native long make(
            long expectedKeys,
            long windowSeconds,
            int windowNanos,
            double falsePositiveRate,
            boolean hasMaxMemory,
            long maxMemoryBytes,
            long nowMs);

    private static native void free(long handle);

    private static native void close(long handle);

    private static native boolean insert(long handle, byte[] keyBytes, long key, long nowMs);

    private static native boolean contains(long handle, byte[] keyBytes, long key, long nowMs);

    private static native long memoryBytes(long handle);

    private static native long lostKeys(long handle);
}
