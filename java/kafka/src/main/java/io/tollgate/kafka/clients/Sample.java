package io.tollgate.kafka.clients;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The exact number of new producers in each <i>period</i> of the last half hour, and a uniform
 * sample of those in each period (a reservoir sample). Not thread-safe.
 */
final class Sample {
    static final long PERIOD_MS = 2 * 60_000;
    static final long WINDOW_MS = 30 * 60_000;
    /** The most producers of one period that are followed. */
    static final int SIZE = 32;

    /**
     * The estimated heap bytes of an empty period, and of a followed producer without its origin.
     */
    private static final int PERIOD_BYTES = 128;

    static final int PRODUCER_BYTES = 80;

    /** A period begins with the first producer that comes after the period before it. */
    static final class Period {
        final long startMs;
        final List<Producer> producers = new ArrayList<>(1);
        long count;
        /** The time of its newest producer. */
        long lastMs;

        private Period(long startMs) {
            this.startMs = startMs;
        }

        /** Estimates how many of all its producers pass a test. */
        double estimate(Predicate<Producer> test) {
            int passed = 0;
            for (Producer producer : producers) {
                passed += test.test(producer) ? 1 : 0;
            }
            return (double) count * passed / producers.size();
        }
    }

    private final FollowedProducers followed;
    private final RandomGenerator random;
    /** The oldest first. */
    private final List<Period> periods = new ArrayList<>(1);

    private long count;
    private long bytes;

    Sample(FollowedProducers followed, RandomGenerator random) {
        this.followed = followed;
        this.random = random;
    }

    void add(Producer producer, long nowMs) {
        if (periods.isEmpty() || nowMs - periods.get(periods.size() - 1).startMs >= PERIOD_MS) {
            expire(nowMs);
            periods.add(new Period(nowMs));
            bytes += PERIOD_BYTES;
        }
        Period period = periods.get(periods.size() - 1);
        count++;
        period.count++;
        period.lastMs = nowMs;
        if (period.producers.size() < SIZE) {
            period.producers.add(follow(producer));
            return;
        }
        long place = random.nextLong(period.count);
        if (place < SIZE) {
            drop(period.producers.set((int) place, follow(producer)));
        }
    }

    private Producer follow(Producer producer) {
        bytes += PRODUCER_BYTES + producer.origin.bytes();
        return followed.follow(producer);
    }

    private void drop(Producer producer) {
        bytes -= PRODUCER_BYTES + producer.origin.bytes();
        followed.drop(producer);
    }

    /** Drops the periods that began before the window. */
    void expire(long nowMs) {
        while (!periods.isEmpty() && nowMs - periods.get(0).startMs >= WINDOW_MS) {
            dropOldest();
        }
    }

    void clear() {
        while (!periods.isEmpty()) {
            dropOldest();
        }
    }

    private void dropOldest() {
        Period oldest = periods.remove(0);
        oldest.producers.forEach(this::drop);
        count -= oldest.count;
        bytes -= PERIOD_BYTES;
    }

    List<Period> periods() {
        return periods;
    }

    /** Returns the followed producers of these periods that pass a test. */
    static List<Producer> producersOf(List<Period> periods, Predicate<Producer> test) {
        return periods.stream()
                .flatMap(period -> period.producers.stream())
                .filter(test)
                .toList();
    }

    /** Estimates how many producers of these periods pass a test. */
    static double estimate(List<Period> periods, Predicate<Producer> test) {
        return periods.stream().mapToDouble(period -> period.estimate(test)).sum();
    }

    long count() {
        return count;
    }

    long bytes() {
        return bytes;
    }
}
