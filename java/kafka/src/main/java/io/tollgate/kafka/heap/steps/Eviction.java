package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.heap.policy.EvictionCutoff.Scope;
import io.tollgate.kafka.heap.policy.MaxMinFairShare;
import io.tollgate.kafka.heap.policy.Plan.EvictionTier;
import io.tollgate.kafka.heap.state.LogView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The decision to shrink one log's packed entries to a certain size, under one eviction tier.
 *
 * <p>A <i>tier</i> ({@link EvictionTier}) is a rule: above a limit on all packed entries, evict
 * those within a <i>scope</i>, such as all idle ones. Tiers are ordered from the least to the most
 * harmful. A <i>view</i> ({@link LogView}) is an immutable copy of a log's packed entries.
 *
 * @param scope the entries that may be evicted. {@link #decide} may make it narrower than the
 *     tier's
 * @param log the log's index in the list that {@link #decide} was given
 * @param viewedBytes the packed bytes in the log's view
 * @param keptBytes the packed bytes that the log keeps after this tier and the tiers before it
 */
record Eviction(EvictionTier tier, Scope scope, int log, long viewedBytes, long keptBytes) {
    /**
     * Returns the evictions that bring the packed entries within the tiers' limits, least harmful
     * first, and within a tier the fullest topics first.
     *
     * <p>This is a pure function. It assumes that each tier frees all that it can, and gives the
     * next tier only the rest. There are two kinds of tier:
     *
     * <ul>
     *   <li>One that spares small topics lowers the fullest topics to a common size. A topic below
     *       that size loses nothing, even if all its entries are idle.
     *   <li>The other kind evicts from every topic. But in a topic of at most {@code
     *       smallTopicBytes}, it takes only entries that this broker has seen to be idle. It does
     *       not trust old record timestamps there, because the active producers of a mirrored topic
     *       have them too.
     * </ul>
     */
    static List<Eviction> decide(List<LogView> views, List<EvictionTier> tiers, long smallTopicBytes) {
        long[] left =
                views.stream().mapToLong(view -> view.packed().heapBytes()).toArray();
        List<Eviction> evictions = new ArrayList<>();
        for (EvictionTier tier : tiers) {
            if (Arrays.stream(left).sum() > tier.limit().bytes()) {
                evictions.addAll(ofTier(tier, views, left, smallTopicBytes));
            }
        }
        return evictions;
    }

    /**
     * Returns the evictions of one tier.
     *
     * @param left the packed bytes of each log. This method subtracts what the tier frees
     */
    private static List<Eviction> ofTier(EvictionTier tier, List<LogView> views, long[] left, long smallTopicBytes) {
        List<Topic> topics = fullestFirst(views, left);
        long[] topicBytes = topics.stream().mapToLong(Topic::bytes).toArray();
        long topicLevel = tier.sparesSmallTopics()
                ? MaxMinFairShare.of(topicBytes, tier.limit().target())
                : 0;
        long excess = Arrays.stream(left).sum() - tier.limit().target();

        List<Eviction> evictions = new ArrayList<>();
        for (Topic topic : topics) {
            boolean isSmall = !tier.sparesSmallTopics() && topic.bytes <= smallTopicBytes;
            Scope scope = isSmall && tier.scope() == Scope.IDLE ? Scope.IDLE_MEASURED : tier.scope();
            long level = MaxMinFairShare.of(
                    topic.logs.stream().mapToLong(log -> left[log]).toArray(), topicLevel);
            for (int log : topic.logs) {
                long viewed = views.get(log).packed().heapBytes();
                long kept = Math.max(level, left[log] - excess);
                if (kept < left[log]) {
                    kept = Math.max(kept, viewed - views.get(log).evictableBytes(scope));
                }
                if (kept < left[log]) {
                    evictions.add(new Eviction(tier, scope, log, viewed, kept));
                    excess -= left[log] - kept;
                    left[log] = kept;
                }
            }
        }
        return evictions;
    }

    private record Topic(List<Integer> logs, long bytes) {}

    private static List<Topic> fullestFirst(List<LogView> views, long[] left) {
        return IntStream.range(0, views.size())
                .boxed()
                .collect(Collectors.groupingBy(log -> views.get(log).topic()))
                .values()
                .stream()
                .map(logs -> new Topic(
                        logs, logs.stream().mapToLong(log -> left[log]).sum()))
                .sorted(Comparator.comparingLong(Topic::bytes).reversed())
                .toList();
    }

    /**
     * Returns the bytes that are still to be freed, given a newer view of the log. What the log has
     * lost since the decision counts as freed. What it has gained is ignored.
     */
    long bytesToFree(LogView now) {
        return Math.min(viewedBytes, now.packed().heapBytes()) - keptBytes;
    }
}
