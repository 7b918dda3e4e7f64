package io.tollgate.kafka.explain.pressure;

/**
 * The history of one amount, such as the bytes of packed entries, and its growth rate. It compares
 * whole days, so that a daily cycle does not look like growth.
 *
 * <p>The history has one <i>sample</i> every 30 seconds. An <i>age</i> is a number of samples
 * before the latest one. Rates are per millisecond. The operator's tool computes the same {@link
 * #rate}, and tests/vectors/pace.csv checks both.
 *
 * <p>Bounded: 60 hours of samples. Not thread-safe.
 */
public final class Trend {
    public static final long SAMPLE_MS = 30_000;

    /** One hour, as a number of samples. */
    private static final int HOUR = 120;

    private static final int DAY = 24 * HOUR;
    /**
     * The number of samples that are kept: 60 hours. A single burst of up to twelve hours leaves 48
     * of them, so at least 24 in a row have no growth. That tells the burst from a leak.
     */
    private static final int SAMPLES = 60 * HOUR + 1;
    /**
     * The smallest rise that counts as growth: {@code amount / 16}. Kafka removes expired state in
     * batches, so even a stable amount goes up and down a little.
     */
    private static final int NOISE_DIVISOR = 16;

    /** Growth at a steady rate, which ends when the amount has grown by {@code max}. */
    public record Growth(double perMs, double max) {
        double within(long ms) {
            return Math.min(max, perMs * ms);
        }
    }

    private final long[] ring = new long[SAMPLES];
    private final long startupSamples;
    private long count;

    /**
     * Creates an empty history.
     *
     * @param startupMs the length of a warm-up period at the history's beginning. Daily rates
     *     ignore it
     */
    public Trend(long startupMs) {
        this.startupSamples = startupMs / SAMPLE_MS;
    }

    /**
     * Appends the current amount to the history.
     *
     * @param samples how many sample intervals have passed since the last call. Each gets this
     *     amount
     */
    public void add(long amount, long samples) {
        for (long i = 0; i < Math.min(samples, SAMPLES); i++) {
            ring[(int) (count++ % SAMPLES)] = amount;
        }
    }

    /**
     * Returns a cautious forecast, which predicts growth only if the amount has grown on every day
     * of the history. Its rate is that of the last day. It ends at the size {@code slowest daily
     * rate * expirationMs}, where Kafka expires as much as clients add.
     *
     * @param expirationMs the age at which Kafka removes this state
     */
    public Growth lasting(long expirationMs) {
        double slowest = dailyRate(0);
        for (int age = HOUR; age + DAY < SAMPLES && slowest > 0; age += HOUR) {
            slowest = Math.min(slowest, dailyRate(age));
        }
        return new Growth(dailyRate(0), Math.max(0, slowest * expirationMs - at(0)));
    }

    /**
     * Returns a pessimistic forecast of the growth. It assumes that the current {@link #rate}
     * continues for {@code expirationMs}, even if that growth began only minutes ago.
     */
    public Growth atWorst(long expirationMs) {
        double rate = rate();
        return new Growth(rate, rate * expirationMs);
    }

    /** Returns the higher of two growth rates: the last day's mean, and the current one. */
    double rate() {
        return Math.max(dailyRate(0), recentRate());
    }

    /**
     * Returns the mean growth rate of the 24 hours that ended at this age. If the history is
     * shorter, the missing hours count as hours without growth.
     */
    private double dailyRate(int age) {
        long begin = Math.min(age + DAY, count - 1 - startupSamples);
        return begin <= age ? 0 : perMs(at(age) - at(begin), DAY);
    }

    /**
     * Returns the rate at which the amount is growing right now, or 0 if it is not growing
     * steadily. It splits the recent rise into an earlier and a later half, and takes the slower
     * one. So a single burst gives 0, and so does a leak that is over.
     */
    private double recentRate() {
        long lowest = at(0);
        for (int age = 1; age <= DAY; age++) {
            lowest = Math.min(lowest, at(age));
        }
        long rise = at(0) - lowest;
        if (rise <= at(0) / NOISE_DIVISOR) {
            return 0;
        }
        // The two spans together cover the time in which the second half of the rise came.
        long halfway = at(0) - rise / 2;
        int age = 0;
        while (at(age) > halfway) {
            age++;
        }
        int span = Math.max(2, age / 2);
        return perMs(Math.min(at(0) - at(span), at(span) - at(2 * span)), span);
    }

    private static double perMs(long growth, int samples) {
        return Math.max(0.0, growth) / (samples * SAMPLE_MS);
    }

    /**
     * Returns the amount at this age. For an age before the history began, it returns the first
     * sample.
     */
    private long at(long age) {
        return ring[(int) (Math.max(0, count - 1 - age) % SAMPLES)];
    }
}
