package io.tollgate.kafka.heap.steps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is forgotten when the packed entries exceed the budget, and what never is. */
class ForgettingTest extends Simulation {
    private final FakeLog log = log("flooded");

    private void commit(long producerId) {
        commit(log, producerId);
    }

    @Test
    void nothing_is_forgotten_while_the_packed_entries_fit_into_the_budget() {
        fill(log, 0, BUDGET);
        idle(DAY);
        assertEquals(BUDGET, stateInEntries());
        assertEquals(List.of(), lines("Tollgate forgets"));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -7 * DAY, 365 * DAY})
    void a_long_flood_is_absorbed_whatever_times_its_records_have(long aheadMs) {
        broker.recordsAheadMs = aheadMs;
        FakeLog quiet = log("quiet");
        fill(quiet, 0, 50);
        List<FakeLog> flooded = topic("flooded", 4);
        run(aheadMs == 0 ? 6 * HOUR : 2 * HOUR, second -> {
            atRate(second, 0.85 * BUDGET / 4, () -> assertTrue(produce("leak", 1, flooded)));
            if (second % (14 * 60) == 0) {
                assertTrue(second == 0 || flooded.get(0).has(7), "a producer that pauses for 14 minutes");
                write(flooded.get(0), 7);
            }
        });
        assertTrue(peak <= 1.04 * BUDGET, "peak " + peak);
        assertTrue(shortestIdleMs >= MIN_IDLE, "idle for " + shortestIdleMs);
        assertEquals(50, quiet.entries());
        assertEquals(2, lines("").size(), lines("").toString());
        String line = lines("Tollgate forgets idle producers").get(0);
        assertTrue(line.contains("topic flooded") && line.contains("user leak (100 %; "), line);

        idle(MIN_IDLE + MINUTE);
        assertEquals(1, lines("Tollgate no longer forgets idle producers").size());
        assertEquals(0, probe.steps().highest());
    }

    @Test
    void a_slow_leak_loses_only_its_oldest_and_the_log_says_for_how_long_they_stay() {
        run(DAY, MINUTE, minute -> atRate(minute, 60 * BUDGET / 24.0, () -> produce("leak", 1, List.of(log))));
        // The budget holds six hours of it.
        assertTrue(shortestIdleMs > 5.6 * HOUR, "idle for " + shortestIdleMs);
        assertTrue(stateInEntries() >= 0.93 * BUDGET, "no more than needed: " + stateInEntries());
        assertEquals(
                stateInEntries() - 1,
                log.producerIds().last() - log.producerIds().first());
        long toldMs = probe.forgetter().latestIdleMs();
        assertTrue(toldMs > 4.5 * HOUR && toldMs <= 6 * HOUR, "told " + toldMs);
        String line = lines("Tollgate forgets idle producers").get(0);
        assertTrue(line.matches(".* retry after about [56] h .*"), line);
    }

    @Test
    void a_large_healthy_cluster_keeps_its_active_producers_and_refuses_nobody() {
        long active = 18 * BUDGET / 10;
        run(HOUR, second -> {
            if (second % (10 * 60) == 0) {
                for (long id = 0; id < active; id++) {
                    assertTrue(second == 0 || log.has(id));
                    write(log, id);
                }
            }
            atRate(second, BUDGET / 20.0, () -> assertTrue(produce("jobs", 1, List.of(log))));
        });
        assertTrue(shortestIdleMs >= MIN_IDLE);
        assertEquals(2, lines("").size(), lines("").toString());
        assertTrue(
                lines("").get(1).matches(".* retry after about 1[56] min .*"),
                lines("").get(1));
    }

    @Test
    void a_quiet_topic_loses_nothing_while_the_flooded_one_has_nothing_idle() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, BUDGET / 10);
        idle(DAY);
        fill(log, 0, 18 * BUDGET / 10);
        idle(2 * MIN_IDLE);
        assertEquals(BUDGET / 10, quiet.entries());
        assertTrue(stateInEntries() <= BUDGET);
    }

    @Test
    void time_without_a_leader_is_not_idle_time() {
        fill(log, 0, 2 * BUDGET - 1);
        idle(5 * MINUTE);
        log.leaderEpoch = HeapAdapter.NO_LEADER;
        idle(HOUR);
        run(HOUR, second -> log.leaderEpoch = (int) second / 20 + 2);
        idle(9 * MINUTE);
        assertEquals(0, probe.forgetter().entries());
        idle(5 * MINUTE);
        assertTrue(stateInEntries() <= BUDGET);
    }

    @Test
    void time_in_which_the_jvm_stood_still_is_not_idle_time() {
        fill(log, 0, 2 * BUDGET - 1);
        idle(5 * MINUTE);
        machine.nowMs += DAY;
        idle(5 * MINUTE);
        assertEquals(0, probe.forgetter().entries());
    }

    @Test
    void new_entries_with_old_offsets_are_not_idle_after_a_truncation() {
        log.endOffset = 1_000_000;
        fill(log, 0, 10);
        idle(HOUR);
        log.clear();
        log.endOffset = 0;
        budget.events().truncated(log.in(budget), 0);
        fill(log, 0, 2 * BUDGET - 1);
        idle(2 * MIN_IDLE);
        assertTrue(stateInEntries() <= BUDGET);
        assertTrue(shortestIdleMs >= MIN_IDLE, "idle for " + shortestIdleMs);
    }

    @Test
    void forgotten_entries_that_a_truncation_brings_back_are_still_idle() {
        run(2 * HOUR, second -> atRate(second, 0.8 * BUDGET, () -> write(log, log.endOffset)));
        long endOffset = log.endOffset - 10;
        log.afterRemoval = null;
        budget.events().truncated(log.in(budget), endOffset);
        log.clear();
        log.endOffset = 0;
        fill(log, 0, endOffset);
        idle(MINUTE);
        assertEquals(0, probe.forgetter().early());
        assertTrue(stateInEntries() <= BUDGET);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, DAY, -DAY})
    void transactional_producers_are_idle_by_the_brokers_clock_even_if_it_jumps(long jumpMs) {
        run(4 * HOUR, second -> {
            if (second == 2 * 3_600) {
                machine.wallAheadMs += jumpMs;
            }
            // After a jump back, the older markers lie in the future. So this ends the flood
            // before.
            if (jumpMs >= 0 || second < 2 * 3_600 + 20 * 60) {
                atRate(second, 0.8 * BUDGET, () -> transact("jobs", List.of(log)));
            }
        });
        assertTrue(probe.forgetter().entries() > 4 * BUDGET);
        assertTrue(lines("Tollgate forgets idle producers").size() > 0);
        assertTrue(shortestIdleMs >= MIN_IDLE, "idle for " + shortestIdleMs);
    }

    @Test
    void transactional_producers_are_evicted_last_and_open_transactions_never() {
        write(log, 1, () -> log.beginTransaction(1));
        LongStream.range(2, BUDGET / 2).forEach(this::commit);
        run(HOUR, second -> atRate(second, 0.4 * BUDGET, () -> write(log, newProducerId())));
        assertTrue(probe.forgetter().entries() > BUDGET / 2);
        assertTrue(LongStream.range(1, BUDGET / 2).allMatch(log::has));

        run(HOUR, second -> atRate(second, 5 * BUDGET, () -> commit(newProducerId())));
        assertFalse(log.has(2));
        assertTrue(log.has(1));
    }

    @Test
    void idle_verifications_count_and_are_removed() {
        run(
                2 * HOUR,
                second -> atRate(second, 2 * UNPACKED, () -> log.verifications.put(newProducerId(), machine.wallMs())));
        assertTrue(log.verifications() * Limits.VERIFICATION_BYTES <= 1.05 * BUDGET_BYTES);
        assertTrue(log.verifications() >= 2 * UNPACKED, "those of the last 15 minutes stay");
    }

    @Test
    void transaction_state_displaces_no_entry_before_the_last_resort() {
        fill(log, 0, 9 * BUDGET / 10);
        LongStream.range(BUDGET, BUDGET + UNPACKED).forEach(id -> write(log, id, () -> log.beginTransaction(id)));
        machine.transactionalIds = BUDGET / 5;
        idle(HOUR);
        assertEquals(0, probe.forgetter().entries());

        machine.transactionalIds = 2 * BUDGET;
        idle(HOUR);
        double packed = (double) probe.usage().packed() / BUDGET_BYTES;
        assertTrue(packed > 1.0 / 20 && packed <= 1.0 / 8, packed + " budgets");
    }

    @Test
    void a_compacted_topic_keeps_its_idle_producers_until_the_last_resort() {
        FakeLog table = log("table");
        table.isCompacted = true;
        fill(table, 0, 15 * BUDGET / 10);
        run(2 * HOUR, second -> atRate(second, 0.4 * BUDGET, () -> write(log, newProducerId())));
        assertTrue(probe.forgetter().entries() > BUDGET);
        assertEquals(15 * BUDGET / 10, table.entries());
    }

    @Test
    void a_quiet_topic_loses_nothing_beside_a_flood_that_has_less_in_each_partition() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, BUDGET / 5);
        List<FakeLog> wide = topic("wide", 40);
        run(2 * HOUR, second -> atRate(second, 0.6 * BUDGET / 40, () -> produce("leak", 1, wide)));
        assertTrue(probe.forgetter().entries() > BUDGET);
        assertEquals(BUDGET / 5, quiet.entries());
    }

    @Test
    void a_closed_log_no_longer_counts() {
        FakeLog deleted = log("deleted");
        fill(deleted, 0, BUDGET);
        fill(log, 0, BUDGET);
        budget.events().closed(deleted.in(budget));
        idle(HOUR);
        assertEquals(0, probe.forgetter().entries());
    }

    @Test
    void a_forgotten_producer_is_remembered_for_its_topic_only() {
        fill(log, 0, 2 * BUDGET - 1);
        idle(2 * MIN_IDLE);
        assertFalse(log.has(5));
        assertTrue(machine.oldProducers.contains(5, List.of("flooded"), topic -> false));
        assertTrue(LongStream.range(0, BUDGET)
                        .filter(id -> machine.oldProducers.contains(id, List.of("other"), topic -> false)
                                || machine.oldProducers.contains(id + 2 * BUDGET, List.of("flooded"), topic -> true))
                        .count()
                < 15);
    }

    @Test
    void mode_observe_changes_nothing_and_says_what_it_would_do() {
        change(settings(Map.of(Setting.MODE.key, "observe")));
        run(MIN_IDLE, second -> atRate(second, 3 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(3 * BUDGET, stateInEntries());
        assertFalse(budget.events().needsSlices(log.in(budget), 100 * BUDGET));
        assertEquals(0, probe.usage().packedEntries());
        assertEquals(1, lines("Tollgate in mode observe would pack producers").size());
        assertEquals(1, lines("").size());

        change(settings(Map.of()));
        idle(MINUTE);
        assertTrue(stateInEntries() <= 2.5 * BUDGET);
    }

    @Test
    void mode_pack_keeps_every_entry_and_says_which_steps_are_due() {
        change(settings(Map.of(Setting.MODE.key, "pack")));
        run(2 * MIN_IDLE, second -> atRate(second, 2 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(4 * BUDGET, stateInEntries());
        assertTrue(probe.usage().packedEntries() >= 4 * BUDGET - UNPACKED);
        assertEquals(
                List.of(
                        "Tollgate packs producers",
                        "Tollgate in mode pack would forget idle producers",
                        "Tollgate in mode pack would refuse new producers",
                        "Tollgate in mode pack would forget active producers"),
                lines("").stream().map(line -> line.split(":")[0]).toList());
        assertEquals(3, broker.jmx("HeapStep"));
        assertTrue(broker.jmx("HeapRefusals") > 0);
        assertEquals(0, broker.jmx("HeapStepTaken") + broker.jmx("RefusedForHeap"));

        change(settings(Map.of()));
        assertEquals(0, broker.jmx("HeapStep"), "mode enforce has done nothing yet");
        idle(MINUTE);
        assertEquals(1, broker.jmx("HeapStep"));
        assertEquals(3, lines("Tollgate in mode pack would no longer").size());
        assertTrue(stateInEntries() <= 2.5 * BUDGET);
        assertEquals(0, broker.jmx("ForgottenEarly"), "the time in mode pack is idle time, too");
        assertEquals(1, lines("Tollgate forgets idle producers").size());
    }

    @Test
    void a_share_of_0_switches_all_off_and_both_settings_hold_at_once() {
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0")));
        run(MIN_IDLE, second -> atRate(second, 3 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(3 * BUDGET, stateInEntries());
        assertEquals(List.of("Tollgate's heap budget is now off, so producer state can fill the heap"), lines(""));

        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.125", Setting.MIN_IDLE.key, "60000")));
        idle(2 * MINUTE);
        assertTrue(stateInEntries() <= BUDGET / 2 && stateInEntries() > 0.45 * BUDGET, "entries " + stateInEntries());
    }

    @Test
    void a_share_that_leaves_no_heap_for_the_last_resort_gets_a_warning() {
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.5")));
        assertEquals(List.of(), lines("Tollgate's heap budget is too large"));
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.75")));
        assertEquals(1, lines("Tollgate's heap budget is too large").size());
    }
}
