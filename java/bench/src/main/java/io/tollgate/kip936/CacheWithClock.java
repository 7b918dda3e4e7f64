package io.tollgate.kip936;

import java.util.function.LongSupplier;

/** Gives a benchmark the cache's constructor that takes a clock, which is not public. */
public final class CacheWithClock {
    private CacheWithClock() {}

    /** Creates a cache that reads its milliseconds from {@code clock}. */
    public static ProducerIdQuotaManagerCache create(
            double falsePositiveRate, long windowMs, int layers, LongSupplier clock) {
        return new ProducerIdQuotaManagerCache(falsePositiveRate, windowMs, layers, clock);
    }
}
