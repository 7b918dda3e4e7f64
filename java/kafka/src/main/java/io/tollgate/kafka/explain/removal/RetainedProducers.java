package io.tollgate.kafka.explain.removal;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.explain.removal.LogSurvey.Segment;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * The producers for which a broker without the agent would make an entry, if it copied or replayed
 * all of these logs. It does that for each producer with a batch there, however old.
 */
record RetainedProducers(List<Log> logs) {
    /**
     * One partition.
     *
     * @param entries those that it has now. They include old producers, which no segment counts
     * @param retentionMs as {@link HeapAdapter#retentionMs}
     */
    record Log(String topic, long entries, long retentionMs, List<Segment> segments) {
        long producers() {
            return Math.max(
                    entries, segments.stream().mapToLong(Segment::producers).sum());
        }
    }

    /** The time of the wall clock at which retention deletes a segment with so many producers. */
    private record Deletion(long atMs, long producers) {}

    long count() {
        return logs.stream().mapToLong(Log::producers).sum();
    }

    /** Returns the topic with most of them. There must be a log. */
    String topTopic() {
        return logs.stream()
                .collect(Collectors.groupingBy(Log::topic, Collectors.summingLong(Log::producers)))
                .entrySet()
                .stream()
                .max(Map.Entry.comparingByValue())
                .orElseThrow()
                .getKey();
    }

    /** Returns the wall clock's time from which retention leaves at most so many, if it does. */
    OptionalLong timeOfAtMost(long limit) {
        List<Deletion> deletions = logs.stream()
                .filter(log -> log.retentionMs >= 0 && log.retentionMs < Long.MAX_VALUE / 2)
                .flatMap(log -> log.segments.stream()
                        .map(segment -> new Deletion(segment.writtenMs() + log.retentionMs, segment.producers())))
                .sorted(Comparator.comparingLong(Deletion::atMs))
                .toList();
        long left = count();
        for (Deletion deletion : deletions) {
            left -= deletion.producers;
            if (left <= limit) {
                return OptionalLong.of(deletion.atMs);
            }
        }
        return OptionalLong.empty();
    }
}
