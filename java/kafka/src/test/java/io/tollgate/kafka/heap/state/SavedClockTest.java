package io.tollgate.kafka.heap.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log has leaked four budgets in 160 minutes, and has forgotten three of them. */
class SavedClockTest extends Simulation {
    private static final long NEW = 10L * BUDGET;

    private FakeLog leak;
    private FakeLog quiet;
    private Path file;

    @BeforeEach
    void leak() {
        broker.useDisk();
        leak = broker.addPartition("leak", 1).get(0);
        quiet = broker.addPartition("quiet", 1).get(0);
        broker.beforeWrite = (log, producerId) -> {};
        file = leak.directory.resolve(IdleFile.NAME);
        fill(quiet, 0, BUDGET / 50);
        for (int wave = 0; wave < 8; wave++) {
            fill(leak, wave * BUDGET / 2, BUDGET / 2);
            pass(20 * MINUTE);
        }
    }

    private void pass(long ms) {
        run(ms, 10 * SECOND, step -> {});
    }

    /** Cuts the log's records off, as a truncation or a power failure does. */
    private void keepRecords(int count) {
        leak.records.subList(count, leak.records.size()).clear();
        leak.endOffset = count;
    }

    /** New producers write one and a half budgets, and the agent does not hear of them. */
    private void writeWithoutAgent() {
        LongStream.range(NEW, NEW + 3 * BUDGET / 2).forEach(id -> leak.append(id, machine.wallMs() - HOUR));
    }

    private void assertNewProducersSurviveACrash() {
        broker.crash();
        pass(MINUTE);
        assertTrue(LongStream.range(NEW, NEW + 3 * BUDGET / 2).allMatch(leak::has));
    }

    @Test
    void forgotten_entries_are_idle_after_each_crash_and_a_quiet_topic_keeps_its_own() {
        for (int crash = 0; crash < 2; crash++) {
            broker.restart();
            pass(2 * MINUTE);
            broker.crash();
            assertEquals(0, broker.jmx("ForgottenEarly"));
            assertTrue(leak.packedBytes() <= BUDGET_BYTES);
            assertEquals(BUDGET / 50, quiet.entries());
        }
        assertFalse(Files.exists(quiet.directory.resolve(IdleFile.NAME)));
    }

    @Test
    void a_raised_idle_time_holds_for_entries_from_before_the_crash() {
        change(settings(Map.of(Setting.MIN_IDLE.key, Long.toString(90 * MINUTE))));
        broker.crash();
        // The last four waves came 20 to 80 minutes ago.
        assertTrue(LongStream.range(2 * BUDGET, 4 * BUDGET).allMatch(leak::has));
        assertFalse(leak.has(0));
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }

    @Test
    void the_time_for_which_the_broker_was_down_is_no_idle_time() {
        fill(leak, NEW, 3 * BUDGET / 2);
        pass(10 * MINUTE);
        machine.wallAheadMs += 5 * HOUR;
        assertNewProducersSurviveACrash();
        pass(7 * MINUTE);
        assertFalse(leak.has(NEW), "the time before the crash counts");
    }

    @Test
    void startup_forgets_only_what_does_not_fit_until_the_dynamic_configs_have_come() {
        keepRecords(2 * BUDGET);
        broker.duringStartup = () -> {
            pass(MINUTE);
            change(settings(Map.of(Setting.MODE.key, "pack")));
        };
        broker.crash();
        assertEquals(2 * BUDGET, leak.entries());
    }

    @Test
    void offsets_that_a_power_failure_has_lost_are_active_when_they_are_used_again() {
        keepRecords(BUDGET);
        broker.crash();
        fill(leak, NEW, 3 * BUDGET / 2);
        pass(MINUTE);
        assertTrue(leak.has(NEW));
        assertNewProducersSurviveACrash();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, BUDGET / 2})
    void offsets_that_were_truncated_and_written_again_without_the_agent_are_active(int keptRecords) {
        keepRecords(keptRecords);
        broker.disk.newEpoch(leak);
        writeWithoutAgent();
        assertNewProducersSurviveACrash();
        assertFalse(leak.has(0), "the records before the truncation are still idle");
    }

    @Test
    void the_offsets_of_a_topic_that_was_created_again_are_active() {
        keepRecords(0);
        broker.disk.newTopicId(leak);
        writeWithoutAgent();
        assertNewProducersSurviveACrash();
    }

    @Test
    void a_damaged_file_makes_entries_active_and_is_replaced() throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[40] ^= 1;
        Files.write(file, bytes);
        broker.crash();
        assertTrue(leak.entries() > 2 * BUDGET, leak.entries() + " entries");
        assertEquals(1, lines("Tollgate cannot use " + file).size());

        pass(20 * MINUTE);
        broker.crash();
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }

    @Test
    @Timeout(60)
    void no_append_waits_for_a_save_that_hangs() throws Exception {
        // A save holds this monitor while it waits for the disk.
        synchronized (leak.in(budget).savedClock()) {
            Runnable kafka = () -> {
                fill(leak, NEW, 2 * BUDGET);
                budget.events().truncated(leak.in(budget), leak.endOffset);
            };
            CompletableFuture.runAsync(kafka).get();
        }
        assertTrue(leak.has(NEW));
    }

    @Test
    void a_nearly_full_disk_gets_no_new_file_until_it_has_free_bytes_and_that_is_logged_once() throws IOException {
        Files.delete(file);
        machine.freeBytes = () -> 100_000;
        pass(5 * MINUTE);
        assertFalse(Files.exists(file));
        assertEquals(1, lines("Tollgate cannot update " + file).size());

        machine.freeBytes = () -> Long.MAX_VALUE;
        pass(2 * MINUTE);
        assertTrue(Files.exists(file));
    }

    @Test
    void the_file_is_deleted_when_kafka_has_expired_the_forgotten_entries() {
        leak.expirationMs = 2 * HOUR;
        broker.restart();
        pass(HOUR);
        assertTrue(Files.exists(file));
        pass(HOUR + 2 * MINUTE);
        assertFalse(Files.exists(file));
        assertEquals(List.of(), lines("Tollgate cannot"));
    }

    /** Kafka expires an entry by its timestamp, which stems from before the clock was set back. */
    @Test
    void forgetting_after_the_clock_was_set_back_does_not_shorten_the_life_of_the_file() {
        leak.expirationMs = 24 * HOUR;
        machine.wallAheadMs -= 10 * HOUR;
        fill(leak, NEW, BUDGET);
        pass(20 * MINUTE);
        assertFalse(leak.has(7 * BUDGET / 2), "nothing was forgotten");

        machine.wallAheadMs += 25 * HOUR;
        pass(2 * MINUTE);
        broker.crash();
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }
}
