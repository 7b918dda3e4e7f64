package io.tollgate.kafka.keep.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.PackedEntry;
import org.junit.jupiter.api.Test;

/** An entry may look younger than it is, but never older. */
class WriteTimesTest extends Simulation {
    private final FakeLog log = log("quiet");

    WriteTimesTest() {
        write(log, 1);
    }

    /** Returns the idle time of an entry whose batch has the log's first offset. */
    private long idleMs() {
        long[] batch = {0, 0, 0, 0};
        return log.in(budget)
                .times()
                .idleMs(new PackedEntry(1, (short) 0, PackedEntry.NONE, 0, PackedEntry.NONE, batch));
    }

    @Test
    void time_without_a_steady_leader_is_not_idle_time() {
        idle(10 * MINUTE);
        log.leaderEpoch = HeapAdapter.NO_LEADER;
        idle(HOUR);
        run(HOUR, second -> log.leaderEpoch = (int) second / 20 + 2);
        assertEquals(9 * MINUTE, idleMs(), MINUTE);
    }

    @Test
    void time_in_which_the_jvm_stood_still_is_not_idle_time() {
        idle(5 * MINUTE);
        machine.nowMs += DAY;
        idle(5 * MINUTE);
        assertTrue(idleMs() < WINDOW, idleMs() + " ms");
    }

    @Test
    void a_truncation_resets_the_idle_time_only_of_the_offsets_that_it_frees() {
        write(log, 2);
        idle(HOUR);
        log.in(budget).times().truncated(1);
        assertEquals(HOUR, idleMs(), 2 * MINUTE);
        log.in(budget).times().truncated(0);
        assertEquals(0, idleMs());
    }

    /** The budget does not count the samples, so only the logs that need them may have any. */
    @Test
    void a_log_keeps_samples_only_while_it_has_producer_state() {
        log.expirationMs = MINUTE;
        idle(3 * MINUTE);
        assertTrue(idleMs() > 0);

        broker.expire();
        idle(2 * MINUTE);
        assertEquals(0, idleMs());
    }
}
