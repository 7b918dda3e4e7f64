package io.tollgate.kafka.report;

import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The addresses of one {@link ClientGroup}: how many there are, and which of them to name. Up to
 * {@value #COUNTERS} addresses, all numbers are exact. Not thread-safe.
 */
final class Addresses {
    static final int COUNTERS = 128;
    private static final int LISTED = 3;
    /** A counter with its place in the table, and an IPv6 address. */
    private static final int COUNTER_BYTES = 224;

    private final HeavyHitters<InetAddress, Void> counts = new HeavyHitters<>(COUNTERS);
    /** Null while each address has a counter. */
    private DistinctCount distinct;

    /** @return whether another address lost its counter */
    boolean add(InetAddress address, long weight) {
        boolean drops = counts.wouldDrop(address);
        if (drops && distinct == null) {
            distinct = new DistinctCount();
            counts.counters().forEach(counter -> distinct.add(counter.key().getAddress()));
        }
        if (distinct != null) {
            distinct.add(address.getAddress());
        }
        counts.add(address, weight, () -> null);
        return drops;
    }

    /** @return null if there are several */
    InetAddress only() {
        return counts.size() == 1 ? counts.counters().get(0).key() : null;
    }

    /** Names the most frequent addresses, whatever their shares are. */
    String list() {
        String first = join(counts.heaviest());
        if (counts.size() == 1) {
            return first;
        }
        return number() + (counts.size() > LISTED ? " (such as " : " (") + first + ")";
    }

    /**
     * Names the addresses that have a large share. If they leave most of the group unexplained, it
     * adds examples.
     *
     * @param all the whole to which the shares refer
     * @param missed how much of the group's weight this object may not have seen
     * @param isOneApplication otherwise no address is an example of the others
     */
    String blame(long all, long missed, boolean isOneApplication) {
        if (only() != null) {
            return only().getHostAddress();
        }
        List<String> parts = new ArrayList<>();
        List<Counter<InetAddress, Void>> small = new ArrayList<>();
        for (Counter<InetAddress, Void> counter : counts.heaviest()) {
            Portion share = new Portion(counter.atLeast(), counter.atMost() + missed, all);
            if (!share.isLarge()) {
                small.add(counter);
            } else if (parts.size() < LISTED) {
                parts.add(share + " from " + counter.key().getHostAddress());
            }
        }
        if (isOneApplication && 2 * sum(small) > sum(counts.counters())) {
            parts.add((parts.isEmpty() ? "such as " : "others such as ") + join(typical(small)));
        }
        return number() + (parts.isEmpty() ? "" : " (" + String.join(", ", parts) + ")");
    }

    /**
     * The addresses whose count is closest to the median, weighted by the counts. The busiest would
     * be wrong: beside a thousand pods, that may well be a bystander with the same client.id.
     */
    private static List<Counter<InetAddress, Void>> typical(List<Counter<InetAddress, Void>> heaviestFirst) {
        long median = weightedMedian(heaviestFirst);
        return heaviestFirst.stream()
                .filter(counter -> 2 * counter.atLeast() > median && counter.atLeast() < 2 * median)
                .sorted(Comparator.comparingLong(counter -> Math.abs(counter.atLeast() - median)))
                .toList();
    }

    private static long weightedMedian(List<Counter<InetAddress, Void>> sorted) {
        long left = sum(sorted) / 2;
        int index = 0;
        while (left > sorted.get(index).atMost()) {
            left -= sorted.get(index++).atMost();
        }
        return sorted.get(index).atLeast();
    }

    private static long sum(List<Counter<InetAddress, Void>> counters) {
        return counters.stream().mapToLong(Counter::atMost).sum();
    }

    private static String join(List<Counter<InetAddress, Void>> counters) {
        return counters.stream()
                .limit(LISTED)
                .map(counter -> counter.key().getHostAddress())
                .collect(Collectors.joining(", "));
    }

    private String number() {
        if (distinct == null) {
            return counts.size() + " addresses";
        }
        BigDecimal estimate = BigDecimal.valueOf(Math.max(COUNTERS, distinct.estimate()));
        return "about " + estimate.round(new MathContext(2)).toPlainString() + " addresses";
    }

    long bytes() {
        return (long) counts.size() * COUNTER_BYTES + (distinct == null ? 0 : DistinctCount.REGISTERS);
    }
}
