package io.tollgate.kafka.explain.removal;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.explain.pressure.StepMessages;
import io.tollgate.kafka.explain.removal.LogSurvey.Segment;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.log.Faults;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Answers whether the agent can be removed from this broker. The answer begins with "Yes", "No" or
 * "Unknown". A no says what must happen first, and about when it will.
 *
 * <p>A yes needs all of these, for a broker with the same heap but without the agent:
 *
 * <ol>
 *   <li>It could load the transactional IDs.
 *   <li>It could load all entries, so that a clean stop leaves them all in Kafka's snapshots.
 *   <li>It could hold the {@link RetainedProducers}, as a new replica or after a crash.
 *   <li>It would recover from snapshots that lack no producer.
 * </ol>
 */
public final class RemovalCheck {
    public static final String CANNOT_TELL =
            "Unknown: the agent does not count producer state here. Ask tollgate advise.";

    public static final String LEAKS = "No. A client leaks producers. Fix that client first.";

    private static final String YES = "Yes, also if the broker then crashes, or a stock broker copies its logs.";
    /** For how long a caller waits for the logs to be read: well below the timeout of status. */
    private static final long PATIENCE_MS = 3_000;

    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final StockLimit stockLimit;
    private final Faults faults;
    private final SlowAnswer fromLogs;
    /** Only the thread of {@link #fromLogs} uses it. */
    private final LogSurvey survey;

    public RemovalCheck(HeapState heap) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.logs = heap.logs();
        this.stockLimit = heap.stockLimit();
        this.faults = heap.faults();
        this.survey = new LogSurvey(heap.jvm()::secret);
        this.fromLogs = new SlowAnswer(this::readLogs, heap.jvm()::nowMs, PATIENCE_MS);
    }

    /** Returns the answer. It reads no log while the broker's state alone means no. */
    public String answer() {
        if (brokers.isStarting()) {
            return "Unknown: the broker is starting.";
        }
        if (!planner.policy().isOn()) {
            return CANNOT_TELL;
        }
        if (stockLimit.removalHeapBytes() > 0) {
            return "No. A stock broker would need more heap for the transactional IDs. Give it that heap, or stop the"
                    + " leak. Kafka deletes an ID after "
                    + StepMessages.time(planner.policy().lifetimeMs(Kind.TRANSACTIONAL_IDS)) + " without use.";
        }
        List<TrackedLog> open = List.copyOf(logs.open());
        long entries = open.stream().mapToLong(TrackedLog::entries).sum();
        if (entries > 0 && (stockLimit.dependsOnAgent() || entries > stockLimit.safeEntries())) {
            return tooManyEntries(open);
        }
        return fromLogs.get().orElse("Unknown: the broker is still reading its logs. Ask again in a few minutes.");
    }

    private String tooManyEntries(List<TrackedLog> open) {
        ProducerState largest = open.stream()
                .max(Comparator.comparingLong(TrackedLog::entries))
                .orElseThrow()
                .state();
        long retentionMs = brokers.retentionMs(largest);
        return "No. The broker has more producers than a stock broker could safely load. Stop the leak. Kafka expires"
                + " its producers after " + StepMessages.time(largest.expirationMs()) + ". Its records must go too, "
                + (retentionMs < 0 ? "but have no time limit" : "which takes " + StepMessages.time(retentionMs))
                + " in topic " + largest.topic() + ".";
    }

    private String readLogs(Runnable pause) {
        try {
            Map<Path, TrackedLog> open = new HashMap<>();
            logs.open().forEach(log -> open.put(log.state().directory(), log));
            long limit = stockLimit.safeEntries();
            Map<Path, List<Segment>> segments = survey.count(List.copyOf(open.keySet()), limit, pause);
            List<RetainedProducers.Log> all = new ArrayList<>();
            open.forEach((directory, log) -> all.add(describe(log, segments.get(directory))));
            RetainedProducers retained = new RetainedProducers(all);
            return retained.count() > limit ? tooManyRetained(retained, limit) : checkSnapshots(open, segments);
        } catch (IOException e) {
            return "Unknown: a log cannot be read (" + e + ").";
        } catch (RuntimeException e) {
            faults.add(e);
            return "Unknown: an internal error.";
        }
    }

    private RetainedProducers.Log describe(TrackedLog log, List<Segment> segments) {
        ProducerState state = log.state();
        // In __consumer_offsets, each batch of a transaction looks like its producer's first.
        List<Segment> counted = state.isInternal() ? List.of() : segments;
        return new RetainedProducers.Log(state.topic(), log.entries(), brokers.retentionMs(state), counted);
    }

    private String tooManyRetained(RetainedProducers retained, long limit) {
        OptionalLong timeMs = retained.timeOfAtMost(limit);
        return "No. The logs have about " + retained.count() + " producers, and a stock broker could safely replay "
                + limit + ". Most are in topic " + retained.topTopic() + ". "
                + (timeMs.isPresent()
                        ? "Retention deletes enough of them in about " + timeUntil(timeMs.getAsLong()) + "."
                        : "No retention time ends that: wait for compaction or retention.bytes, or add heap.");
    }

    /** A recovery begins with the snapshot at which a log's active segment begins. */
    private String checkSnapshots(Map<Path, TrackedLog> open, Map<Path, List<Segment>> segments) throws IOException {
        String answer = YES;
        long latestMs = Long.MIN_VALUE;
        for (Map.Entry<Path, TrackedLog> entry : open.entrySet()) {
            ProducerState state = entry.getValue().state();
            SplitSnapshot snapshot = atActiveSegment(entry.getValue(), segments.get(entry.getKey()));
            if (snapshot == null || !snapshot.needsFile(jvm.wallMs(), state.expirationMs())) {
                continue;
            }
            long expiresMs = snapshot.newestPackedMs(jvm.wallMs()) + state.expirationMs();
            if (expiresMs > latestMs) {
                latestMs = expiresMs;
                answer = "No. After a crash, a stock broker would forget producers in topic " + state.topic()
                        + ". That ends when its partitions roll a segment, or in about " + timeUntil(expiresMs) + ".";
            }
        }
        return answer;
    }

    private static SplitSnapshot atActiveSegment(TrackedLog log, List<Segment> segments) throws IOException {
        OptionalLong offset = segments.stream().mapToLong(Segment::baseOffset).max();
        try {
            return offset.isEmpty() ? null : log.folder().snapshotAt(offset.getAsLong());
        } catch (NoSuchFileException deletedMeanwhile) {
            return null;
        }
    }

    /** Kafka checks its retention only every few minutes, so a time that is over is "soon". */
    private String timeUntil(long wallMs) {
        return StepMessages.time(Math.max(5 * 60_000, wallMs - jvm.wallMs()));
    }
}
