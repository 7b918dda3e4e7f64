package io.tollgate.kafka.keep.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is packed, and what stays as Kafka has it. */
class PackingTest extends Simulation {
    private final FakeLog log = log("flooded");

    @Test
    void nothing_changes_below_the_budget() {
        fill(log, 0, UNPACKED);
        idle(DAY);
        assertEquals(UNPACKED, log.producers().unpackedCount());
        assertEquals(List.of(), lines(""));
    }

    @Test
    void a_flood_is_packed_at_once_and_the_first_log_message_names_its_topic_and_its_client() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, 50);
        run(MINUTE, second -> atRate(second, 7.5 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(50 + BUDGET / 2, stateInEntries(), 1);
        assertEquals(50, quiet.producers().unpackedCount());
        assertTrue(peakBytes < 1.15 * BUDGET_BYTES, "peak " + peakBytes);
        assertEquals(0, probe.steps().highest());
        assertEquals(1, lines("").size(), lines("").toString());
        String line = lines("Tollgate packs").get(0);
        assertTrue(line.contains("topic flooded") && line.contains("user leak (100 %), at 0.0.0.1 "), line);

        idle(WINDOW + MINUTE);
        assertEquals(1, lines("Tollgate no longer packs").size());
    }

    @Test
    void a_writer_that_is_faster_than_the_background_thread_packs_by_itself() {
        for (long id = 0; id < BUDGET; id++) {
            write(log, id);
            assertTrue(probe.usage().all() < 1.2 * BUDGET_BYTES);
        }
        assertEquals(BUDGET, stateInEntries());
    }

    @Test
    void producers_that_keep_writing_stay_unpacked_up_to_two_budgets() {
        long active = 18 * UNPACKED / 10;
        run(10 * MINUTE, second -> writeEachMinute(second, active));
        long before = probe.usage().unpacks();
        run(HOUR, second -> writeEachMinute(second, active));
        long unpacks = probe.usage().unpacks() - before;
        assertTrue(unpacks < 60 * active / 50, unpacks + " of " + 60 * active + " writes unpacked an entry");
        assertTrue(peakBytes <= 2 * BUDGET_BYTES, "peak " + peakBytes);

        idle(2 * DAY);
        assertTrue(probe.usage().all() <= BUDGET_BYTES, "they are packed when they stop");
    }

    /** The least recently used entry is always the one that is needed next. */
    @ParameterizedTest
    @ValueSource(ints = {10, 25, 50})
    void producers_that_write_in_turn_unpack_about_as_often_as_they_exceed_the_limit(int percentTooMany) {
        long active = 2L * UNPACKED * (100 + percentTooMany) / 100;
        run(10 * MINUTE, second -> writeEachMinute(second, active));
        long before = probe.usage().unpacks();
        run(10 * MINUTE, second -> writeEachMinute(second, active));
        double unpacked = (probe.usage().unpacks() - before) / (10.0 * active);
        double excess = 1 - (double) log.producers().unpackedCount() / active;
        assertTrue(unpacked < 1.3 * excess, unpacked + " of the writes unpack, and " + excess + " are packed");
    }

    @Test
    void producers_that_have_stopped_give_way_to_those_that_write() {
        run(10 * MINUTE, second -> writeEachMinute(second, 3L * UNPACKED));
        log.producers().pack(3 * UNPACKED);
        LongStream.range(UNPACKED, 3L * UNPACKED).forEach(id -> write(log, id));
        run(40 * MINUTE, second -> writeEachMinute(second, UNPACKED));
        long before = probe.usage().unpacks();
        run(MINUTE, second -> writeEachMinute(second, UNPACKED));
        assertTrue(
                probe.usage().unpacks() - before < UNPACKED / 10, probe.usage().unpacks() - before + " unpack");
    }

    private void writeEachMinute(long second, long producers) {
        for (long id = second % 60; id < producers; id += 60) {
            write(log, id);
        }
    }

    @Test
    void lookups_of_all_packed_entries_do_not_fill_the_heap() {
        fill(log, 0, BUDGET);
        LongStream.range(0, BUDGET).forEach(id -> {
            synchronized (log) {
                assertTrue(log.producers().get(id) != null);
            }
            assertTrue(probe.usage().all() < 2.2 * BUDGET_BYTES);
        });
    }

    @Test
    void open_transactions_stay_unpacked_and_do_not_keep_others_from_being_packed() {
        long open = BUDGET_BYTES / 2 / ObjectSizes.HERE.openTransaction();
        LongStream.range(0, open).forEach(id -> write(log, id, () -> log.beginTransaction(id)));
        fill(log, UNPACKED, BUDGET / 3);
        idle(MINUTE);
        assertTrue(probe.usage().all() <= BUDGET_BYTES);
        assertTrue(LongStream.range(0, open).noneMatch(log.producers().packed()::contains));
    }

    @Test
    void a_write_that_races_with_the_closing_of_its_log_does_not_make_it_count_again() {
        fill(log, 0, BUDGET / 2);
        budget.events().closed(log.in(budget));
        write(log, 0);
        write(log, BUDGET);
        assertEquals(0, probe.usage().all());
    }

    @Test
    void a_heap_that_stays_nearly_full_has_nearly_all_packed() {
        fill(log, 0, UNPACKED);
        machine.liveBytes = FakeMachine.HEAP_BYTES * 9 / 10;
        idle(MINUTE);
        assertTrue(log.producers().unpackedCount() <= UNPACKED / 16);
        assertEquals(UNPACKED, stateInEntries());
    }
}
