package io.tollgate.kafka.explain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A heap that is full of something that the agent does not bound. */
class FullHeapTest extends Simulation {
    private static final String LINE = "Tollgate cannot free this heap: ";
    private static final long FULL = FakeMachine.HEAP_BYTES * 9 / 10;

    @Test
    void the_log_says_so_within_seconds_and_once() {
        machine.liveBytes = FakeMachine.HEAP_BYTES * 3 / 4;
        idle(MINUTE);
        assertEquals(List.of(), lines(""));

        machine.liveBytes = FULL;
        idle(4 * SECOND);
        assertEquals(1, lines(LINE).size());
        String line = lines(LINE).get(0);
        assertTrue(line.contains("90 % full") && line.contains("25000 consumer groups and 7 connections"), line);

        run(3 * HOUR, second -> machine.liveBytes = second / 600 % 2 == 0 ? FULL : 0);
        assertEquals(1, lines(LINE).size());
    }

    /** During a flood of groups, Kafka may still count none. */
    @Test
    void the_log_says_that_the_count_of_groups_can_lag() {
        machine.liveBytes = FULL;
        idle(MINUTE);
        String line = lines(LINE).get(0);
        assertTrue(line.contains("count of groups can lag by a minute"), line);
    }

    @Test
    void the_log_does_not_blame_others_for_producer_state() {
        machine.transactionalIds = 2 * BUDGET;
        machine.liveBytes = FULL;
        idle(MINUTE);
        assertEquals(List.of(), lines(LINE));
    }

    @Test
    void one_old_reading_is_no_reason() {
        machine.staleReading = new Jvm.Reading(FULL, FULL, FakeMachine.HEAP_BYTES);
        idle(HOUR);
        assertEquals(List.of(), lines(LINE));
    }
}
