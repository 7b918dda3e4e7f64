package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SchedulerTest {
    private final SteppedJvm jvm = new SteppedJvm();
    private final long startMs = jvm.nowMs();
    private final List<Throwable> faults = new ArrayList<>();
    private final Scheduler scheduler = new Scheduler(jvm, faults::add);

    /** Schedules a task, and returns the list to which it adds the time of each run. */
    private List<Long> runsEvery(long delayMs) {
        List<Long> runsMs = new ArrayList<>();
        scheduler.every(delayMs, () -> runsMs.add(jvm.nowMs() - startMs));
        return runsMs;
    }

    @Test
    void each_task_runs_at_its_own_interval_and_the_thread_sleeps_in_between() {
        List<Long> fast = runsEvery(300);
        List<Long> slow = runsEvery(500);
        scheduler.start();
        jvm.advance(1_000);
        assertEquals(List.of(300L, 600L, 900L), fast);
        assertEquals(List.of(500L, 1_000L), slow);
        assertTrue(jvm.wakeUps < 10, jvm.wakeUps + " wake-ups");
    }

    @Test
    void a_task_that_fails_is_counted_and_stops_no_task() {
        scheduler.every(100, () -> {
            throw new IllegalStateException("on purpose");
        });
        List<Long> other = runsEvery(100);
        scheduler.start();
        jvm.advance(200);
        assertEquals(2, faults.size());
        assertEquals(List.of(100L, 200L), other);
    }
}
