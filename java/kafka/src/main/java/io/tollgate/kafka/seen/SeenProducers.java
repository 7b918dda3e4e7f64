package io.tollgate.kafka.seen;

import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Remembers which topics have had a producer ID in a replica on this broker, also after Kafka or
 * the budget has dropped the entry. A question takes no lock of a log. It is an engine of its own,
 * outside the heap.
 *
 * <p>Bounded: 30 days, and a thirty-second of the heap, from 1 to 64 MiB. When that is full, the
 * engine's largest principal loses its oldest IDs. The topics are spread over {@value #GROUPS}
 * principals, so that a flood pushes out little but its own IDs.
 */
final class SeenProducers {
    private static final int GROUPS = 64;
    private static final long WINDOW_MS = 30 * 86_400_000L;
    /** A hundredth of what the quota's own filter lets pass, because each topic may be asked. */
    private static final double FALSE_POSITIVE_RATE = 0.000_01;

    private static final long ODD_MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;

    private final Tollgate engine;
    // The handles stay valid, because nobody sweeps this engine.
    private final int[] groups = new int[GROUPS];
    /** Has the IDs without their topics. It saves a new producer the search through all topics. */
    private final int anyTopic;

    SeenProducers(long heapBytes, long seed, long nowMs) {
        engine = Tollgate.create(TollgateConfig.builder()
                .seed(seed)
                .monotonicClock(true)
                .windowMs(WINDOW_MS)
                .falsePositiveRate(FALSE_POSITIVE_RATE)
                .maxPrincipals(GROUPS + 1)
                .maxMemoryBytes(Math.max(1L << 20, Math.min(64L << 20, heapBytes / 32)))
                .build());
        for (int group = 0; group < GROUPS; group++) {
            groups[group] = engine.intern(Integer.toString(group), nowMs);
        }
        anyTopic = engine.intern("any topic", nowMs);
    }

    void add(String topic, long producerId, long nowMs) {
        engine.remember(group(topic), key(topic, producerId), nowMs);
        engine.remember(anyTopic, producerId, nowMs);
    }

    /**
     * Whether a topic that the user may write to has had the producer ID.
     *
     * @param requested topics that the user may write to. They are asked in any case, because a
     *     flood pushes IDs out of {@link #anyTopic} first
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
        if (!engine.contains(anyTopic, producerId, nowMs)) {
            return false;
        }
        Set<String> asked = new HashSet<>(requested);
        return topics.get()
                .anyMatch(topic -> asked.add(topic) && contains(topic, producerId, nowMs) && mayWrite.test(topic));
    }

    private boolean contains(String topic, long producerId, long nowMs) {
        return engine.contains(group(topic), key(topic, producerId), nowMs);
    }

    private int group(String topic) {
        return groups[Math.floorMod(topic.hashCode(), GROUPS)];
    }

    /**
     * With the topic, so that a user gets no free pass from producers of other users' topics. Not
     * by its hash code, for which anybody can find a second name.
     */
    private static long key(String topic, long producerId) {
        long key = producerId * ODD_MULTIPLIER;
        for (int i = 0; i < topic.length(); i++) {
            key = (key ^ key >>> 32 ^ topic.charAt(i)) * ODD_MULTIPLIER;
        }
        return key;
    }
}
