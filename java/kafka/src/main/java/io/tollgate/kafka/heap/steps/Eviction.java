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
 * What one rung frees in one log.
 *
 * @param scope the rung's, or a narrower one in a small topic
 * @param log an index into the views
 * @param viewedBytes what the log's view had
 * @param keptBytes what is left of that after this rung and the milder ones
 */
record Eviction(EvictionTier tier, Scope scope, int log, long viewedBytes, long keptBytes) {
    /**
     * A pure function. It credits each rung with the most that it could free, so a harsher one gets
     * only what the milder ones cannot free.
     *
     * <p>A rung that spares small topics cuts the fullest ones down to one level. The level depends
     * only on what each topic holds, not on what is idle. So a quiet topic loses nothing, until its
     * idle entries are all that stands between the flood and a greater harm.
     *
     * @param smallTopicBytes a rung that spares no topic takes from one with at most these bytes
     *     only what was measured as idle. A mirror's active producers have old timestamps, too
     * @return in the order of harm, and within a rung the fullest topics first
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

    /** @param left the bytes of each log, from which this subtracts what the rung frees */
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

    /** What the log has lost since its view counts as freed. What it has gained adds nothing. */
    long bytesToFree(LogView now) {
        return Math.min(viewedBytes, now.packed().heapBytes()) - keptBytes;
    }
}
