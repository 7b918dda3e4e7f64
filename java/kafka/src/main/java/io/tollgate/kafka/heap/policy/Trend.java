package io.tollgate.kafka.heap.policy;

/**
 * The history of one amount, and how fast it grows. It compares whole days, so the time of day is
 * no trend. The tool has the same {@link #rate}, and tests/vectors/pace.csv holds both to it.
 *
 * <p>Ages are in samples, and paces are per millisecond. Bounded: 60 hours of samples. Not
 * thread-safe.
 */
public final class Trend {
    public static final long SAMPLE_MS = 30_000;

    private static final int HOUR = 120;
    private static final int DAY = 24 * HOUR;
    /** If a job runs only once, for under twelve hours, 60 hours have a whole day without it. */
    private static final int SAMPLES = 60 * HOUR + 1;
    /** Kafka removes expired state in batches. So small a part of the amount may be one batch. */
    private static final int NOISE_DIVISOR = 16;

    /** A steady growth, which ends when the amount has grown by {@code most}. */
    public record Growth(double perMs, double max) {
        double within(long ms) {
            return Math.min(max, perMs * ms);
        }
    }

    private final long[] ring = new long[SAMPLES];
    private final long startupSamples;
    private long count;

    /** @param startupMs what comes within this time is no part of a day's growth */
    public Trend(long startupMs) {
        this.startupSamples = startupMs / SAMPLE_MS;
    }

    /** @param samples how many times {@link #SAMPLE_MS} has passed since the last call */
    public void add(long amount, long samples) {
        for (long i = 0; i < Math.min(samples, SAMPLES); i++) {
            ring[(int) (count++ % SAMPLES)] = amount;
        }
    }

    /** The growth that comes day after day. It levels off when Kafka expires as much as comes. */
    public Growth lasting(long expirationMs) {
        double slowest = dailyRate(0);
        for (int age = HOUR; age + DAY < SAMPLES && slowest > 0; age += HOUR) {
            slowest = Math.min(slowest, dailyRate(age));
        }
        return new Growth(dailyRate(0), Math.max(0, slowest * expirationMs - at(0)));
    }

    /** Any growth, as if it had only just begun. */
    public Growth atWorst(long expirationMs) {
        double rate = rate();
        return new Growth(rate, rate * expirationMs);
    }

    /** The pace of the last day, or that of a newer leak if it is faster. */
    double rate() {
        return Math.max(dailyRate(0), recentRate());
    }

    /** A shorter history is not scaled up, because its hours may be the busy ones. */
    private double dailyRate(int age) {
        long begin = Math.min(age + DAY, count - 1 - startupSamples);
        return begin <= age ? 0 : perMs(at(age) - at(begin), DAY);
    }

    /**
     * Splits the time in which the latest half of today's rise came into two spans. The slower one
     * counts, so a burst has no pace, and neither has a leak that is over.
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

    /** The first sample stands for all time before it. */
    private long at(long age) {
        return ring[(int) (Math.max(0, count - 1 - age) % SAMPLES)];
    }
}
