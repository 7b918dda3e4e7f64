package io.tollgate.kafka.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Finds the heaviest keys with a fixed number of counters. This is Space-Saving, by Metwally,
 * Agrawal and El Abbadi: a new key takes over the lowest counter, and that count becomes its error.
 *
 * <p>With k counters and a total weight of n, no error is above n / k, and each key that weighs
 * more has a counter. Up to k keys, all counts are exact. Not thread-safe.
 *
 * @param <V> what the caller keeps about a key for as long as it has a counter
 */
final class HeavyHitters<K, V> {
    static final class Counter<K, V> {
        private final K key;
        private final V value;
        private final long error;
        private long atMost;
        private int rank;

        private Counter(K key, V value, long error, int rank) {
            this.key = key;
            this.value = value;
            this.error = error;
            this.atMost = error;
            this.rank = rank;
        }

        K key() {
            return key;
        }

        V value() {
            return value;
        }

        long atLeast() {
            return atMost - error;
        }

        long atMost() {
            return atMost;
        }
    }

    private final int capacity;
    private final Map<K, Counter<K, V>> byKey = new HashMap<>(2);
    /** The highest {@code atMost} first. */
    private final List<Counter<K, V>> ranking = new ArrayList<>(1);

    HeavyHitters(int capacity) {
        this.capacity = capacity;
    }

    /** Whether adding this key would cost another key its counter. */
    boolean wouldDrop(K key) {
        return ranking.size() == capacity && !byKey.containsKey(key);
    }

    Counter<K, V> add(K key, long weight, Supplier<V> ifNew) {
        Counter<K, V> counter = byKey.get(key);
        if (counter == null) {
            long error = ranking.size() == capacity ? dropLowest() : 0;
            counter = new Counter<>(key, ifNew.get(), error, ranking.size());
            byKey.put(key, counter);
            ranking.add(counter);
        }
        counter.atMost += weight;
        while (counter.rank > 0 && ranking.get(counter.rank - 1).atMost < counter.atMost) {
            // One swap overtakes all that have the same count.
            int first = firstEqualOf(counter.rank - 1);
            Collections.swap(ranking, first, counter.rank);
            ranking.get(counter.rank).rank = counter.rank;
            counter.rank = first;
        }
        return counter;
    }

    private long dropLowest() {
        Counter<K, V> lowest = ranking.remove(ranking.size() - 1);
        byKey.remove(lowest.key);
        return lowest.atMost;
    }

    private int firstEqualOf(int rank) {
        long count = ranking.get(rank).atMost;
        int low = 0;
        int high = rank;
        while (low < high) {
            int middle = (low + high) / 2;
            if (ranking.get(middle).atMost > count) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** In no particular order. */
    List<Counter<K, V>> counters() {
        return Collections.unmodifiableList(ranking);
    }

    /** The highest {@code atLeast} first. */
    List<Counter<K, V>> heaviest() {
        return ranking.stream()
                .sorted(Comparator.<Counter<K, V>>comparingLong(Counter::atLeast)
                        .reversed())
                .toList();
    }

    int size() {
        return ranking.size();
    }
}
