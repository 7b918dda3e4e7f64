package io.tollgate;

import static io.tollgate.KeyBytes.word;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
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
 * keys come than expected, the filter grows and keeps its false-positive rate. It forgets its
 * oldest keys early only at a {@linkplain Builder#maxMemoryBytes memory limit}, or if the system
 * refuses it memory. It counts them in {@link #lostKeys}.
 *
 * <p>A string and its UTF-8 bytes are one key. The integer 7 and the string "7" are two.
 *
 * <p>After {@link #close} calls throw {@link IllegalStateException}, and calls under way end as
 * usual. The native memory is freed with the last of them. Without {@code close}, the next new
 * object of this library frees it once this one is unreachable. It also goes with the class loader.
 * A call throws {@link TollgateNativeException} after an internal error.
 */
public final class LayeredBloomFilter extends NativeObject {
    private final InstantSource clock;

    private LayeredBloomFilter(long handle, InstantSource clock) {
        super(handle);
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

    /** Takes the arguments of {@link #create}, for a memory limit, a clock or a restore. */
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
        return one(Operation.INSERT, key, key.length);
    }

    /** Does the same as {@link #insert(String)} for an integer. */
    public boolean insert(long key) {
        return one(Operation.INSERT, null, key);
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
        return one(Operation.CONTAINS, key, key.length);
    }

    /** Does the same as {@link #contains(String)} for an integer. */
    public boolean contains(long key) {
        return one(Operation.CONTAINS, null, key);
    }

    private boolean one(Operation operation, byte[] bytes, long number) {
        return one(
                openHandle(),
                operation == Operation.INSERT,
                bytes,
                number,
                word(bytes, 0),
                word(bytes, 1),
                word(bytes, 2),
                word(bytes, 3),
                word(bytes, 4),
                ClockReading.of(clock));
    }

    /**
     * Does one {@link #insert(String)} for each key, in their order, and returns which were new.
     * The keys share the work of a call. Calls of other threads may come in between.
     *
     * @throws NullPointerException if a key is null. Nothing is inserted then
     * @throws IllegalArgumentException if the keys' lengths add up to 2^31 or more
     */
    public boolean[] insertMany(List<String> keys) {
        return many(Operation.INSERT, ManyKeys.of(keys));
    }

    /** Does the same as {@link #insertMany(List)} for bytes. */
    public boolean[] insertMany(byte[][] keys) {
        return many(Operation.INSERT, ManyKeys.of(keys));
    }

    /** Does the same as {@link #insertMany(List)} for integers. */
    public boolean[] insertMany(long[] keys) {
        return many(Operation.INSERT, ManyKeys.of(keys));
    }

    /** Returns the answer of {@link #contains(String)} for each key, in their order. */
    public boolean[] containsMany(List<String> keys) {
        return many(Operation.CONTAINS, ManyKeys.of(keys));
    }

    /** Does the same as {@link #containsMany(List)} for bytes. */
    public boolean[] containsMany(byte[][] keys) {
        return many(Operation.CONTAINS, ManyKeys.of(keys));
    }

    /** Does the same as {@link #containsMany(List)} for integers. */
    public boolean[] containsMany(long[] keys) {
        return many(Operation.CONTAINS, ManyKeys.of(keys));
    }

    private boolean[] many(Operation operation, ManyKeys keys) {
        boolean[] answers = new boolean[keys.count()];
        insertOrFindMany(
                openHandle(),
                operation == Operation.INSERT,
                keys.bytes(),
                keys.chars(),
                keys.size(),
                keys.longest(),
                keys.numbers(),
                keys.count(),
                ClockReading.of(clock),
                answers);
        return answers;
    }

    /**
     * Returns the filter as bytes, for {@link Builder#restore} in any language. Calls may go on,
     * and their keys may be missing. The bytes hold the hash seed, so keep them secret.
     *
     * @throws OutOfMemoryError if the system or the heap has no room for the bytes. The filter
     *     stays usable
     */
    public byte[] snapshot() {
        return snapshot(openHandle(), ClockReading.of(clock));
    }

    /**
     * Writes a {@link #snapshot} for {@link Builder#restoreFile}, into a file that only its owner
     * can read. On Windows, it gets its folder's permissions instead. After a crash, the file holds
     * either the old snapshot or the new one. On a virtual thread, the call holds up no other.
     *
     * @throws IOException names the file and says why
     */
    public void save(Path file) throws IOException {
        long handle = openHandle();
        String path = file.toFile().getPath();
        long nowMs = ClockReading.of(clock);
        BlockingCall.run(() -> save(handle, path, nowMs));
    }

    /**
     * Returns about how many different keys the filter holds now. False positives make the count
     * too low, by up to their rate.
     */
    public long estimatedKeys() {
        return estimatedKeys(openHandle(), ClockReading.of(clock));
    }

    /** Returns the bytes that the filter holds now, outside the heap. */
    public long memoryBytes() {
        return memoryBytes(openHandle());
    }

    /**
     * Returns about how many keys were forgotten early to stay within the memory limit. While this
     * is 0, the filter has had no false negative. The count goes on after a restore.
     */
    public long lostKeys() {
        return lostKeys(openHandle());
    }

    private enum Operation {
        INSERT,
        CONTAINS
    }

    /** The settings of a filter. Not thread-safe. */
    public static final class Builder {
        private final long expectedKeys;
        private final Duration window;
        private final double falsePositiveRate;
        private boolean hasMaxMemory;
        private long maxMemoryBytes;
        private InstantSource clock;
        private ClockKind clockKind = ClockKind.EVENT_TIME;

        private Builder(long expectedKeys, Duration window, double falsePositiveRate) {
            this.expectedKeys = expectedKeys;
            this.window = Objects.requireNonNull(window, "window");
            this.falsePositiveRate = falsePositiveRate;
        }

        /** Sets the limit up to which the filter grows. Default: none. */
        public Builder maxMemoryBytes(long bytes) {
            hasMaxMemory = true;
            maxMemoryBytes = bytes;
            return this;
        }

        /**
         * Replaces the system's monotonic clock. Its times count as those of events, unless {@link
         * #clockKind} says otherwise.
         *
         * <p>{@link Long#MIN_VALUE} milliseconds mean that it has no time yet. For any other time
         * before 1970, a call throws {@link IllegalArgumentException}.
         */
        public Builder clock(InstantSource clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Says what a replaced {@link #clock} is. Default: {@link ClockKind#EVENT_TIME}. Choose
         * {@link ClockKind#REAL} for a date, or for the time since your program's start.
         */
        public Builder clockKind(ClockKind kind) {
            clockKind = Objects.requireNonNull(kind, "kind");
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
            return create(null, null);
        }

        /**
         * Like {@link #build}, but the filter knows what a {@link LayeredBloomFilter#snapshot}
         * holds.
         *
         * <p>The time since the snapshot counts, by the system's date or else by the replaced
         * clock. Keys that no longer fit count in {@link LayeredBloomFilter#lostKeys}.
         *
         * @throws IOException if the bytes are cut, damaged or no snapshot of a filter, or if the
         *     system has no memory for the filter
         */
        public LayeredBloomFilter restore(byte[] snapshot) throws IOException {
            return create(Objects.requireNonNull(snapshot, "snapshot"), null);
        }

        /**
         * Like {@link #restore}, from a file that {@link LayeredBloomFilter#save} wrote. If its
         * folder lacks the file, the filter is empty.
         *
         * @throws IOException names the file and says why. The file stays as it is
         */
        public LayeredBloomFilter restoreFile(Path file) throws IOException {
            return create(null, file.toFile().getPath());
        }

        /** With a snapshot or a path, the library may throw an IOException. */
        private LayeredBloomFilter create(byte[] snapshot, String path) {
            NativeLibrary.load(null);
            long handle = make(
                    expectedKeys,
                    window.getSeconds(),
                    window.getNano(),
                    falsePositiveRate,
                    hasMaxMemory,
                    maxMemoryBytes,
                    snapshot,
                    path,
                    ClockReading.of(clock),
                    clockKind.isEventTime());
            return new LayeredBloomFilter(handle, clock);
        }
    }

    // Implemented in src/jni/simple. A key is null and an integer, or an array and its length.
    // k0 to k4 are its first words: see KeyBytes.word.

    private static native long make(
            long expectedKeys,
            long windowSeconds,
            int windowNanos,
            double falsePositiveRate,
            boolean hasMaxMemory,
            long maxMemoryBytes,
            byte[] snapshot,
            String path,
            long nowMs,
            boolean isEventTime);

    @Override
    native void release(long handle);

    private native boolean one(
            long handle,
            boolean inserts,
            byte[] keyBytes,
            long key,
            long k0,
            long k1,
            long k2,
            long k3,
            long k4,
            long nowMs);

    private native void insertOrFindMany(
            long handle,
            boolean inserts,
            byte[] keyBytes,
            char[] keyChars,
            int size,
            int longest,
            long[] numbers,
            int count,
            long nowMs,
            boolean[] answers);

    private native byte[] snapshot(long handle, long nowMs);

    private native void save(long handle, String path, long nowMs) throws IOException;

    private native long estimatedKeys(long handle, long nowMs);

    private native long memoryBytes(long handle);

    private native long lostKeys(long handle);
}
