package io.tollgate.kafka.heap.policy;

import java.util.Arrays;

/**
 * The history of one amount, and the steady growth that it shows. It looks at the last four slices
 * of time, and the slowest one counts. So a start, a takeover or a burst, which fill one or two
 * slices, show no growth.
 *
 * <p>Bounded: a week of samples. Not thread-safe.
 */
public final class Trend {
    public static final long SAMPLE_MS = 30_000;
    public static final int SLICES = 4;
    /** In samples: about two hours. */
    public static final int LONGEST_SLICE = 256;
    /** Kafka keeps transactional IDs for so long. */
    public static final int SAMPLES = (int) (7 * 86_400_000 / SAMPLE_MS);

    /** Kafka removes expired state up to an hour apart. The rise between two times is no growth. */
    private static final int SAMPLES_OF_PEAK = (int) (90 * 60_000 / SAMPLE_MS);

    /** Of a pace. If longer slices show so much of it, they measure it better. */
    private static final double SIMILAR = 0.75;

    /** A steady growth, which ends when the amount has grown by {@code most}. */
    public record Rise(double perMs, double most) {
        public static final Rise NONE = new Rise(0, 0);

        double within(long ms) {
            return Math.min(most, perMs * ms);
        }

        public Rise times(double factor) {
            return new Rise(perMs * factor, most * factor);
        }
    }

    /** A ring. Each sample is the highest amount of this period and of the one before. */
    private final float[] samples = new float[SAMPLES];

    private long count;
    private float peak;
    private float peakBefore;

    /** Call it once for each {@link #SAMPLE_MS}. */
    public void add(long amount) {
        if (count % SAMPLES_OF_PEAK == 0) {
            peakBefore = peak;
            peak = 0;
        }
        peak = Math.max(peak, amount);
        samples[(int) (count++ % SAMPLES)] = Math.max(peak, peakBefore);
    }

    /**
     * @param slice its length in samples
     * @param expirationMs for how long Kafka keeps what is added
     * @return no rise if a slice shows none, or if longer slices show about the same
     */
    public Rise rise(int slice, long expirationMs) {
        double[] paces = paces(slice, expirationMs);
        if (paces[0] <= 0 || fastestOfLonger(slice, expirationMs) >= SIMILAR * paces[0]) {
            return Rise.NONE;
        }
        // The slowest slice may have the end of the growth in it.
        double whole = paces[1] * expirationMs;
        double grown = grown(SLICES * slice, paces[0] / 2);
        // If it has grown by more than the expiration explains, it may go as far beyond that again.
        return new Rise(paces[0], Math.min(paces[0] * expirationMs, Math.abs(whole - grown)));
    }

    /**
     * The fastest steady pace that any longer slice shows. The next longer one is not enough: if a
     * job's period is near that length, some of those slices miss a run, and the job seems slower.
     */
    private double fastestOfLonger(int slice, long expirationMs) {
        double fastest = 0;
        for (int longer = 2 * slice; longer <= LONGEST_SLICE; longer *= 2) {
            fastest = Math.max(fastest, paces(longer, expirationMs)[0]);
        }
        return fastest;
    }

    /** Those of the last slices, the slowest first. All are 0 if such slices cannot tell. */
    private double[] paces(int slice, long expirationMs) {
        double[] paces = new double[SLICES];
        // No steady growth lasts for longer than the expiration.
        if (slice <= LONGEST_SLICE && has(SLICES * slice) && SLICES * slice * SAMPLE_MS <= expirationMs) {
            Arrays.setAll(paces, i -> (sample(i * slice) - sample((i + 1) * slice)) / (slice * SAMPLE_MS));
            Arrays.sort(paces);
        }
        return paces;
    }

    /**
     * What has come since a span was last slower than this; all, if none was. A short span cannot
     * tell, because the samples pause after each removal of expired state.
     */
    private double grown(int span, double leastPerMs) {
        for (int age = span; span > SAMPLES_OF_PEAK && has(age + span); age += span) {
            if (sample(age) - sample(age + span) < leastPerMs * span * SAMPLE_MS) {
                return sample(0) - sample(age);
            }
        }
        return sample(0);
    }

    private boolean has(int age) {
        return age < Math.min(count, SAMPLES);
    }

    private double sample(int age) {
        return samples[(int) ((count - 1 - age) % SAMPLES)];
    }
}
