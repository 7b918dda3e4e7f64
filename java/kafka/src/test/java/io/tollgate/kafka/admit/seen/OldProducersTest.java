package io.tollgate.kafka.admit.seen;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.keep.state.ReadableLog;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OldProducersTest {
    /** More than one tick records. */
    private static final int PACKED = 40_000;

    private static final long UNPACKED_ID = 1_000_000;

    private final FakeMachine machine = new FakeMachine();
    private final HeapBudget budget = machine.budget();
    /** Its filter has the capacity for all these producers. */
    private final OldProducers old = new OldProducers(new Parts(), 1L << 30, machine::nowMs);

    private void switchOn() {
        old.configure(Simulation.settings(Map.of()));
    }

    private FakeLog loaded(String topic, int packed) {
        FakeLog log = new FakeLog(topic);
        log.producers().addPacked(Entries.nonTransactionalOnes(0, packed));
        log.append(UNPACKED_ID, 0);
        log.in(budget).open(log, cause -> {});
        old.opened(log.in(budget));
        return log;
    }

    private boolean knows(long producerId) {
        return old.contains(producerId, List.of("orders"), topic -> false);
    }

    private boolean knowsAll() {
        return knows(UNPACKED_ID) && LongStream.range(0, PACKED).allMatch(this::knows);
    }

    @Test
    void the_producers_of_a_loaded_log_are_known_before_while_and_after_they_are_recorded() {
        switchOn();
        FakeLog log = loaded("orders", PACKED);
        assertTrue(knowsAll());
        assertFalse(knows(PACKED));
        assertEquals(1, log.producers().unpackedCount());

        assertTrue(old.catchUp());
        assertTrue(knowsAll());

        assertFalse(old.catchUp());
        log.clear();
        assertTrue(knowsAll());
    }

    @Test
    void the_producers_on_disk_are_recorded_too(@TempDir Path disk) throws IOException {
        switchOn();
        FakeLog log = loaded("orders", PACKED);
        log.producers().moveToDisk(Long.MAX_VALUE, disk);
        assertTrue(knows(7));
        assertTrue(old.catchUp());
        assertFalse(old.catchUp());
        log.clear();
        assertTrue(knowsAll());
    }

    @Test
    void entries_that_are_packed_or_unpacked_meanwhile_are_recorded() {
        switchOn();
        FakeLog log = loaded("orders", PACKED);
        assertTrue(old.catchUp());
        log.producers().pack(1);
        log.append(PACKED - 1, 0);
        assertFalse(old.catchUp());
        log.clear();
        assertTrue(knowsAll());
    }

    @Test
    void a_producer_is_old_only_for_users_who_may_write_to_its_topic() {
        switchOn();
        loaded("payments", 10);
        loaded("__consumer_offsets", 20);
        for (int round = 0; round < 2; round++) {
            assertFalse(knows(5));
            assertTrue(old.contains(5, List.of("orders"), "payments"::equals));
            assertFalse(old.contains(15, List.of("orders"), topic -> true));
            old.catchUp();
        }
    }

    @Test
    void the_same_topics_count_without_the_budget() {
        switchOn();
        old.addedWithoutBudget(machine, "payments", false, 5);
        old.addedWithoutBudget(budget, "__consumer_offsets", true, 15);
        assertFalse(knows(5));
        assertTrue(old.contains(5, List.of("orders"), "payments"::equals));
        assertFalse(old.contains(15, List.of("__consumer_offsets"), topic -> true));
    }

    @Test
    void all_producers_are_forgotten_when_the_last_guard_has_left() {
        old.join("first", Simulation.settings(Map.of()));
        old.join("second", Simulation.settings(Map.of()));
        loaded("orders", 10);
        old.leave("first");
        assertTrue(knows(5));
        old.leave("second");
        assertFalse(knows(5));
    }

    @Test
    void a_log_is_recorded_in_full_if_the_mode_goes_off_and_on_while_it_is_recorded() {
        switchOn();
        loaded("orders", PACKED);
        assertTrue(old.catchUp());
        old.configure(Simulation.settings(Map.of(Setting.MODE.key, "off")));
        assertFalse(old.isOn());
        switchOn();
        while (old.catchUp()) {
            assertTrue(knowsAll());
        }
        assertTrue(knowsAll());
    }

    @Test
    void a_closed_log_is_no_longer_asked() {
        switchOn();
        old.closed(loaded("orders", 10).in(budget));
        assertFalse(knows(5));
        assertFalse(old.catchUp());
    }

    @Test
    void the_logs_that_were_open_in_mode_off_are_recorded_afterwards() {
        FakeLog log = loaded("orders", 10);
        assertFalse(knows(5));
        switchOn();
        assertFalse(old.catchUp());
        log.clear();
        assertTrue(knows(5));
    }

    @Test
    void an_empty_log_that_was_open_in_mode_off_holds_up_no_other() {
        old.opened(new FakeLog("empty").in(budget));
        FakeLog log = loaded("orders", 10);
        switchOn();
        assertFalse(old.catchUp());
        log.clear();
        assertTrue(knows(5));
    }

    /** A log of the topic "orders" whose entries are all unpacked. */
    private final class GrowingLog implements ReadableLog {
        private final FakeLog log = new FakeLog("orders");
        private boolean isLoading = true;

        void add(long producerId) {
            log.append(producerId, 0);
            old.added(this, producerId);
        }

        @Override
        public ProducerState state() {
            return log;
        }

        @Override
        public boolean isLoading() {
            return isLoading;
        }

        @Override
        public long entries() {
            return log.entries();
        }

        @Override
        public ImmutableEntries freeze() {
            return log.in(budget).freeze();
        }
    }

    /** A log records 4,096 entries while it loads, and leaves a larger number to the background. */
    @ParameterizedTest
    @ValueSource(ints = {10, 4_096, 4_097})
    void the_producers_of_a_log_are_recorded_whether_they_come_during_its_load_or_after_it(int loaded) {
        switchOn();
        GrowingLog growing = new GrowingLog();
        LongStream.range(0, loaded).forEach(growing::add);
        growing.isLoading = false;
        old.opened(growing);
        assertFalse(old.catchUp());
        growing.add(loaded);
        growing.log.clear();
        assertTrue(LongStream.rangeClosed(0, loaded).allMatch(this::knows));
    }

    /** Fills a new record of 1 MiB with scattered IDs. Returns how many it took without a drop. */
    private long idsUntilFull() {
        OldProducers small = new OldProducers(new Parts(), 1, machine::nowMs);
        small.configure(Simulation.settings(Map.of()));
        FakeLog log = new FakeLog("orders");
        long ids = 0;
        for (long id = 0; small.drops() < 10; id++) {
            small.record(log.in(budget), Long.SIZE * id);
            ids += small.drops() == 0 ? 1 : 0;
        }
        return ids;
    }

    @Test
    void a_full_record_says_so_once() {
        try (Lines lines = new Lines()) {
            idsUntilFull();
            assertEquals(1, lines.soFar().size());
            assertTrue(lines.soFar().get(0).startsWith("Tollgate's record of old producers is full"));
        }
    }

    /** With a fixed seed, a client could find IDs that pass for old ones. */
    @Test
    void each_record_hashes_differently() {
        assertTrue(LongStream.generate(this::idsUntilFull).limit(4).distinct().count() > 1);
    }
}
