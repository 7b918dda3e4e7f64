package io.tollgate.kafka.clients;

import io.tollgate.kafka.clients.Sample.Period;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The producers that show that an application leaks, and the two rules that find them.
 *
 * <p>A deployment brings many new producers, too. But it brings few from each address, it ends, and
 * its producers go on writing. So both rules count only {@linkplain Producer#isAbandoned abandoned}
 * producers, and those must either come from a few addresses, or keep coming.
 *
 * @param periods the periods in which the leak ran, the oldest first
 * @param isCause whether a producer is one of the leak's
 */
record Evidence(List<Period> periods, Predicate<Producer> isCause) {
    /** So many producers within half an hour, from {@link BusyAddresses}, are a flood. */
    static final int FLOOD = 1_000;
    /** No deployment has so many producers, so they are a flood whatever their addresses. */
    static final int LARGE_FLOOD = 20_000;
    /**
     * The producers in a period that count towards a lasting leak: 1,800 an hour. In 20 partitions,
     * a day at this rate takes 400 MB of the heap.
     */
    static final int PER_PERIOD = 60;
    /** The same while the broker is short of heap. Such a slow leak needs many partitions. */
    static final int PER_PERIOD_IF_SHORT = 6;
    /** The periods with so many producers that make a lasting leak. */
    static final int PERIODS = 5;
    /** A flood's producers have had little time to write again, so nearly all must be abandoned. */
    private static final double ABANDONED_IN_FLOOD = 0.9;

    /**
     * Whether an application has enough new producers for one of the rules. That is quick to say.
     */
    static boolean isPossible(Application application, int perPeriod) {
        Sample sample = application.sample;
        return sample.count() >= LARGE_FLOOD
                || application.busyAddresses.total() >= FLOOD
                || sample.periods().stream()
                                .filter(period -> 2 * period.count >= perPeriod)
                                .count()
                        >= PERIODS;
    }

    /**
     * Returns the evidence against an application, if there is enough.
     *
     * @param counts which of its producers to look at
     * @param perPeriod {@link #PER_PERIOD} or {@link #PER_PERIOD_IF_SHORT}
     */
    static Optional<Evidence> against(Application application, Predicate<Producer> counts, int perPeriod, long nowMs) {
        return ofFlood(application, counts, nowMs).or(() -> ofLastingLeak(application, counts, perPeriod, nowMs));
    }

    private static Optional<Evidence> ofFlood(Application application, Predicate<Producer> counts, long nowMs) {
        BusyAddresses busy = application.busyAddresses;
        List<Period> periods = application.sample.periods();
        Optional<Evidence> ofBusy = busy.total() < FLOOD
                ? Optional.empty()
                : ofFlood(periods, counts.and(producer -> busy.contains(producer.origin.address())), FLOOD, nowMs);
        return ofBusy.or(() -> application.sample.count() < LARGE_FLOOD
                ? Optional.empty()
                : ofFlood(periods, counts, LARGE_FLOOD, nowMs));
    }

    private static Optional<Evidence> ofFlood(List<Period> periods, Predicate<Producer> counts, int size, long nowMs) {
        Predicate<Producer> isCause = counts.and(producer -> producer.isAbandoned(nowMs));
        double all = Sample.estimate(periods, counts);
        boolean isFlood = Sample.estimate(periods, isCause) >= ABANDONED_IN_FLOOD * Math.max(size, all);
        List<Period> busy = isFlood ? withAtLeast(PER_PERIOD, periods, isCause) : List.of();
        return busy.isEmpty() ? Optional.empty() : Optional.of(new Evidence(busy, isCause));
    }

    /** It leaves out the newest producers, which have had no time to write again. */
    private static Optional<Evidence> ofLastingLeak(
            Application application, Predicate<Producer> counts, int perPeriod, long nowMs) {
        List<Period> older = application.sample.periods().stream()
                .filter(period -> nowMs - period.startMs >= 2 * Sample.PERIOD_MS)
                .toList();
        Predicate<Producer> isCause = counts.and(producer -> producer.isAbandoned(nowMs));
        // An estimate from a sample varies, so a period may fall short if the others make up for
        // it.
        List<Period> busy = withAtLeast(perPeriod / 2, older, isCause);
        double inBusiest = busy.stream()
                .map(period -> Math.min(period.estimate(isCause), 1.5 * perPeriod))
                .sorted(Comparator.reverseOrder())
                .limit(PERIODS)
                .reduce(0.0, Double::sum);
        boolean isLeak = busy.size() >= PERIODS && inBusiest >= PERIODS * perPeriod;
        return isLeak ? Optional.of(new Evidence(busy, isCause)) : Optional.empty();
    }

    private static List<Period> withAtLeast(int producers, List<Period> periods, Predicate<Producer> isCause) {
        return periods.stream()
                .filter(period -> period.count >= producers && period.estimate(isCause) >= producers)
                .toList();
    }

    List<Producer> producers() {
        return Sample.producersOf(periods, isCause);
    }

    /** Estimates the number of the leak's producers. */
    long count() {
        return Math.round(Sample.estimate(periods, isCause));
    }

    long firstMs() {
        return periods.get(0).startMs;
    }

    long lastMs() {
        return periods.get(periods.size() - 1).lastMs;
    }
}
