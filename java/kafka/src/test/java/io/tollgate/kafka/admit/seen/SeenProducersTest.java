package io.tollgate.kafka.admit.seen;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Which producers were here before. OldProducersIT has real restarts. */
class SeenProducersTest extends Simulation {
    private boolean passesElsewhere(long producerId) {
        return machine.oldProducers.contains(producerId, List.of("elsewhere"), topic -> true);
    }

    @Test
    void an_id_counts_in_each_topic_that_the_user_may_write_to() {
        write(log("Aa"), 1);
        write(log("__consumer_offsets"), 2);
        assertTrue(passesElsewhere(1));
        assertFalse(
                machine.oldProducers.contains(1, List.of("BB"), topic -> false), "the names have the same hash code");
        assertFalse(passesElsewhere(2), "nobody was charged for what an internal topic has");
    }

    @Test
    void a_flood_far_beyond_the_filters_memory_leaves_a_quiet_topic_its_producers() {
        FakeLog quiet = log("quiet");
        LongStream.range(0, 1_000).forEach(id -> write(quiet, id));
        FakeLog flooded = log("flooded");
        // Neighbouring IDs would all fit.
        synchronized (flooded) {
            LongStream.range(1_000, 1_000_000).forEach(id -> budget.events().added(flooded.in(budget), 64 * id));
        }
        assertFalse(
                machine.oldProducers.contains(64 * 2_000, List.of("flooded"), topic -> true),
                "the filter has no limit");
        assertTrue(LongStream.range(0, 1_000)
                .allMatch(id -> machine.oldProducers.contains(id, List.of("quiet"), topic -> false)));
        assertTrue(machine.oldProducers.drops() > 0);
        long mistakes = LongStream.range(1_000_000, 1_100_000)
                .filter(id -> machine.oldProducers.contains(64 * id, List.of("flooded"), topic -> true))
                .count();
        assertTrue(mistakes < 15, mistakes + " new producer IDs of 100,000 passed");
    }

    @Test
    void a_question_waits_for_no_log() throws Exception {
        FakeLog log = log("busy");
        write(log, 1);
        synchronized (log) {
            Thread request = new Thread(() -> LongStream.of(1, 2).forEach(this::passesElsewhere));
            request.start();
            request.join(MINUTE);
            assertEquals(Thread.State.TERMINATED, request.getState());
        }
    }

    @Test
    void the_filter_works_without_a_budget_and_catches_up_after_mode_off() {
        FakeLog log = log("orders");
        change(settings(Map.of(Setting.MODE.key, "off")));
        write(log, 1);
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0")));
        idle(10 * SECOND);
        write(log, 2);
        assertTrue(passesElsewhere(1));
        assertTrue(passesElsewhere(2));
    }
}
