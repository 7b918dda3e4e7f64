package io.tollgate.kafka.admit.seen;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Remembers which topics have had a producer ID in a replica on this broker, also after Kafka or
 * the budget has dropped the entry. A question takes no lock of a log.
 *
 * <p>Kafka hands IDs out in a row, so 64 neighbours in one topic share a bitmap. A Roaring bitmap
 * would do that, too, but it can only grow within the heap that the agent protects.
 *
 * <p>Bounded: 30 days, and a thirty-second of the JVM's direct memory, from 1 to 64 MiB. The topics
 * are spread over groups. When the memory is full, the largest group loses its oldest IDs, so a
 * flood pushes out little but its own.
 */
final class SeenProducers {
    /** Each has its own lock, and is small enough to grow in a moment. */
    private static final int TABLES = 64;
    /** Has every ID. It saves a new producer the search through all topics. */
    private static final String ANY_TOPIC = "";

    private static final long ODD_MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;

    private final BitmapTable[] tables = new BitmapTable[TABLES];
    private final long seed;
    private final Runnable dropped;

    /** @param dropped hears of each bitmap that goes for want of room */
    SeenProducers(long heapBytes, long seed, Runnable dropped) {
        this.seed = seed;
        this.dropped = dropped;
        long mostBytes = Math.max(1L << 20, Math.min(64L << 20, DirectMemory.limit(heapBytes) / 32));
        DirectMemory memory = new DirectMemory();
        Arrays.setAll(tables, number -> new BitmapTable(mostBytes / TABLES, memory::allocate));
    }

    void add(String topic, long producerId, long nowMs) {
        int group = Math.floorMod(topic.hashCode(), BitmapTable.GROUPS);
        add(topic, group, producerId, nowMs);
        add(ANY_TOPIC, group, producerId, nowMs);
    }

    private void add(String topic, int group, long producerId, long nowMs) {
        long hash = hash(topic, producerId);
        if (!tableOf(hash).add(hash, group, bitOf(producerId), nowMs)) {
            dropped.run();
        }
    }

    /**
     * Whether a topic that the user may write to has had the producer ID.
     *
     * @param requested topics that the user may write to. They are asked in any case, because a
     *     flood can take its neighbours out of {@link #ANY_TOPIC}
     * @param topics those of the broker, which are asked if the ID was seen at all
     */
    boolean contains(
            long producerId,
            Collection<String> requested,
            Supplier<Stream<String>> topics,
            Predicate<String> mayWrite,
            long nowMs) {
        for (String topic : requested) {
            if (contains(topic, producerId, nowMs)) {
                return true;
            }
        }
        if (!contains(ANY_TOPIC, producerId, nowMs)) {
            return false;
        }
        Set<String> asked = new HashSet<>(requested);
        return topics.get()
                .anyMatch(topic -> asked.add(topic) && contains(topic, producerId, nowMs) && mayWrite.test(topic));
    }

    private boolean contains(String topic, long producerId, long nowMs) {
        long hash = hash(topic, producerId);
        return (tableOf(hash).get(hash, nowMs) & bitOf(producerId)) != 0;
    }

    private BitmapTable tableOf(long hash) {
        return tables[Math.floorMod(hash, TABLES)];
    }

    private static long bitOf(long producerId) {
        return 1L << Math.floorMod(producerId, Long.SIZE);
    }

    /**
     * With the topic, so that a user gets no free pass from producers of other users' topics. Not
     * by its hash code, for which anybody can find a second name.
     */
    private long hash(String topic, long producerId) {
        long hash = mix(mix(seed ^ Math.floorDiv(producerId, Long.SIZE)));
        for (int i = 0; i < topic.length(); i++) {
            hash = mix(hash ^ topic.charAt(i));
        }
        return mix(hash);
    }

    private static long mix(long value) {
        long product = value * ODD_MULTIPLIER;
        return product ^ product >>> 32;
    }
}
