package io.tollgate.kafka.report;

import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.StopAdvice.Stop;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes the verdicts on leaks into the broker's log: when one begins, each half hour while it
 * lasts, and when it ends. At most {@value #MAX_LEAKS} leaks are in the log at a time, so no client
 * can flood it. Thread-safe.
 */
public final class LeakLog {
    static final int MAX_LEAKS = 50;
    private static final long REPEAT_MS = 30 * 60_000;

    private final NewProducers producers;
    private final StopAdvice advice;
    /** When each leak got its last warning, by its title. */
    private final Map<String, Long> warnedMs = new HashMap<>();
    /**
     * The leaks that have ended since {@link #countedSinceMs}. They keep their places meanwhile.
     */
    private int recentlyEnded;

    private long countedSinceMs;

    public LeakLog(NewProducers producers, StopAdvice advice) {
        this.producers = producers;
        this.advice = advice;
    }

    /** Writes the lines that are due. */
    public synchronized void update(long nowMs) {
        if (nowMs - countedSinceMs >= REPEAT_MS) {
            countedSinceMs = nowMs;
            recentlyEnded = 0;
        }
        List<Leak> leaks = producers.leaks();
        List<String> titles = leaks.stream().map(Leak::title).toList();
        for (String title : List.copyOf(warnedMs.keySet())) {
            if (!titles.contains(title)) {
                warnedMs.remove(title);
                recentlyEnded++;
                AgentLog.info("Tollgate no longer counts " + title + " as a leak");
            }
        }
        for (Leak leak : leaks) {
            Long lastMs = warnedMs.get(leak.title());
            if (lastMs == null ? warnedMs.size() + recentlyEnded < MAX_LEAKS : nowMs - lastMs >= REPEAT_MS) {
                warnedMs.put(leak.title(), nowMs);
                warn(leak);
            }
        }
    }

    /** The command comes last, to be copied. */
    private void warn(Leak leak) {
        Stop stop = advice.of(leak);
        AgentLog.warn("Tollgate sees a flood of new producer IDs from " + leak.describe()
                + ". This client has abandoned " + leak.extent()
                + (leak.topic().isEmpty() ? "" : ", such as in topic " + leak.topic())
                + ". Let it reuse producers and transactional IDs. " + stop.text()
                + (stop.command() == null ? "" : ". Run: " + stop.command()));
    }
}
