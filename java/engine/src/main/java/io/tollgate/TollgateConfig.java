package io.tollgate;

import java.nio.file.Path;
import java.security.SecureRandom;

/**
 * The settings of an engine, made by {@link #builder()}. A setting that is not given has the
 * engine's default.
 *
 * <p>{@link Tollgate#create} checks the values, and throws an {@link IllegalArgumentException} that
 * names the setting, its value and its range.
 */
public final class TollgateConfig {
    // A bit for each setting that was given. `mod given` in src/jni/engine.rs has the same bits.
    static final int WINDOW_MS = 1;
    static final int LAYERS = 1 << 1;
    static final int FALSE_POSITIVE_RATE = 1 << 2;
    static final int DEFAULT_QUOTA = 1 << 3;
    static final int MAX_THROTTLE_MS = 1 << 4;
    static final int MAX_PRINCIPALS = 1 << 5;
    static final int MAX_MEMORY_BYTES = 1 << 6;
    static final int LIMITER = 1 << 7;
    static final int EVENT_TIME = 1 << 8;

    final int given;
    final long windowMs;
    final int layers;
    final double falsePositiveRate;
    final double defaultQuotaPerHour;
    final double defaultBurst;
    final long defaultKeyLimit;
    final int limiter;
    final int maxThrottleMs;
    final int maxPrincipals;
    final long maxMemoryBytes;
    final long seed;
    final Path nativeLibrary;

    private TollgateConfig(Builder builder) {
        given = builder.given;
        windowMs = builder.windowMs;
        layers = builder.layers;
        falsePositiveRate = builder.falsePositiveRate;
        defaultQuotaPerHour = builder.defaultQuotaPerHour;
        defaultBurst = builder.defaultBurst;
        defaultKeyLimit = builder.defaultKeyLimit;
        limiter = builder.limiter;
        maxThrottleMs = builder.maxThrottleMs;
        maxPrincipals = builder.maxPrincipals;
        maxMemoryBytes = builder.maxMemoryBytes;
        // Secret, because with the seed one can choose IDs that collide.
        seed = builder.seed != null ? builder.seed : new SecureRandom().nextLong();
        nativeLibrary = builder.nativeLibrary;
    }

    public static Builder builder() {
        return new Builder();
    }

    /**
     * Calculates the size of a filter that remembers this many keys at once. They are expected to
     * come evenly over a window.
     *
     * @throws IllegalArgumentException names the setting, its value and its range
     */
    public FilterSize sizeOfFilter(long keys) {
        NativeObject.ensureNotNegative("keys", keys);
        long[] counts = new long[5];
        try (Native checked = toNative()) {
            double share = NativeEngine.sizeOfFilter(checked.handle(), keys, counts);
            return new FilterSize(counts[0], counts[1], counts[2], counts[3], counts[4], share);
        }
    }

    /** Loads the native library on the first use, and lets it check the settings. */
    Native toNative() {
        NativeLibrary.load(nativeLibrary);
        return new Native(NativeEngine.createConfig(
                given,
                windowMs,
                layers,
                falsePositiveRate,
                defaultQuotaPerHour,
                defaultBurst,
                defaultKeyLimit,
                limiter,
                maxThrottleMs,
                maxPrincipals,
                maxMemoryBytes,
                seed));
    }

    /** The settings in native memory, for one call. Close it exactly once. */
    record Native(long handle) implements AutoCloseable {
        @Override
        public void close() {
            NativeHandles.free(handle);
        }
    }

    /** Not thread-safe. */
    public static final class Builder {
        private int given;
        private long windowMs;
        private int layers;
        private double falsePositiveRate;
        private double defaultQuotaPerHour;
        private double defaultBurst;
        private long defaultKeyLimit = Tollgate.NO_KEY_LIMIT;
        private int limiter;
        private int maxThrottleMs;
        private int maxPrincipals;
        private long maxMemoryBytes;
        private Long seed;
        private Path nativeLibrary;

        private Builder() {}

        /**
         * Sets how long an ID stays known after its last use, in milliseconds. Default: one hour.
         */
        public Builder windowMs(long milliseconds) {
            windowMs = milliseconds;
            given |= WINDOW_MS;
            return this;
        }

        /**
         * Sets the number of parts of the window, 3 to 64. One part is forgotten at a time.
         * Default: 4.
         */
        public Builder layers(int count) {
            layers = count;
            given |= LAYERS;
            return this;
        }

        /**
         * Sets the share of new IDs that may be answered Known, over all layers together. Default:
         * 0.001.
         */
        public Builder falsePositiveRate(double share) {
            falsePositiveRate = share;
            given |= FALSE_POSITIVE_RATE;
            return this;
        }

        /**
         * Sets the quota of principals without one of their own. Default: no limit.
         *
         * @param perHour new IDs per hour, above 0
         * @param burst from 0 (spaced evenly) to 1 (a window's worth at once)
         */
        public Builder defaultQuota(double perHour, double burst) {
            defaultQuotaPerHour = perHour;
            defaultBurst = burst;
            given |= DEFAULT_QUOTA;
            return this;
        }

        /**
         * Sets how many keys a principal may have at a time, unless it has a limit of its own: see
         * {@link Tollgate#setKeyLimit}. Default: {@link Tollgate#NO_KEY_LIMIT}.
         */
        public Builder defaultKeyLimit(long keys) {
            defaultKeyLimit = keys;
            return this;
        }

        /** Sets how all quotas are enforced. Default: {@link Limiter#TOKEN_BUCKET}. */
        public Builder limiter(Limiter kind) {
            limiter = kind.ordinal();
            given |= LIMITER;
            return this;
        }

        /**
         * Sets the longest time that a throttled caller is told to wait, in milliseconds. Default:
         * 30,000.
         */
        public Builder maxThrottleMs(int milliseconds) {
            maxThrottleMs = milliseconds;
            given |= MAX_THROTTLE_MS;
            return this;
        }

        /**
         * Sets the maximum number of principals. The keys of further ones are refused for {@link
         * Refusal#OVERFLOW}, until another principal has gone idle. Default: 10,000.
         */
        public Builder maxPrincipals(int count) {
            maxPrincipals = count;
            given |= MAX_PRINCIPALS;
            return this;
        }

        /**
         * Sets the most memory that the engine uses, in bytes. When it is full, the largest
         * principals lose their oldest layers early. Default: no limit.
         */
        public Builder maxMemoryBytes(long bytes) {
            maxMemoryBytes = bytes;
            given |= MAX_MEMORY_BYTES;
            return this;
        }

        /** Says what the times of the calls are. Default: {@link ClockKind#REAL}. */
        public Builder clockKind(ClockKind kind) {
            given = kind.isEventTime() ? given | EVENT_TIME : given & ~EVENT_TIME;
            return this;
        }

        /**
         * Promises that time only goes forward, which is {@link ClockKind#EVENT_TIME}. Default:
         * false. Do not promise it for a clock that begins again at a restore.
         */
        public Builder monotonicClock(boolean isMonotonic) {
            return clockKind(isMonotonic ? ClockKind.EVENT_TIME : ClockKind.REAL);
        }

        /**
         * Sets the secret seed of the hash. Default: random. Set it only if a run must be
         * repeatable.
         */
        public Builder seed(long secret) {
            seed = secret;
            return this;
        }

        /**
         * Sets the native library's file. If it cannot be used, no other one is tried. Default: the
         * file in the system property {@code tollgate.native.path}, or else the library for this
         * platform inside the jar.
         */
        public Builder nativeLibrary(Path file) {
            nativeLibrary = file;
            return this;
        }

        public TollgateConfig build() {
            return new TollgateConfig(this);
        }
    }
}
