package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.Threads;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.state.LogPacking;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.sim.TinyBroker;
import io.tollgate.kafka.store.run.StoreException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When packed entries move to disk, and what happens if the disk does not take them. */
class MoverTest extends Simulation {
    private static final String MOVES = "Tollgate moves producers to disk";
    private static final String CANNOT_MOVE = "Tollgate cannot move producers to ";
    private static final String FAILS = "Tollgate fails the log directory ";

    /** The most that producer state takes while it can move: the budget, and the assists' slack. */
    private static final double MAX_BYTES = 1.2 * BUDGET_BYTES;

    /** The same for a hundred logs without a tick. Each has an index, and assists alone. */
    private static final double MAX_BYTES_OF_MANY = 1.5 * BUDGET_BYTES;

    private final FakeLog log = log("flooded");

    enum Trouble {
        FULL,
        FAILING
    }

    private void setTrouble(Trouble trouble, boolean isPresent) {
        if (trouble == Trouble.FULL) {
            machine.freeBytes = () -> isPresent ? 0 : Long.MAX_VALUE;
        } else {
            broker.disk.setFailing(isPresent);
        }
    }

    private void setMode(String mode) {
        change(settings(Map.of(Setting.MODE.key, mode)));
    }

    /** Returns a log on the broker's disk that is not open yet. */
    private FakeLog loading(String topic) {
        FakeLog loading = new FakeLog(topic);
        broker.disk.add(loading);
        logs.add(loading);
        return loading;
    }

    private void replay(FakeLog loading, long producerId) {
        loading.append(producerId, machine.wallMs());
        broker.budget.events().added(loading.in(broker.budget), producerId);
    }

    private void assertBounded() {
        assertBelow(MAX_BYTES);
    }

    private void assertBelow(double bytes) {
        assertTrue(broker.stateBytes() < bytes, () -> broker.stateBytes() + " bytes");
    }

    private static void assertHasFirst(long count, FakeLog log) {
        assertEquals(count, log.entries());
        assertTrue(LongStream.range(0, count).allMatch(log::has));
    }

    @Test
    void nothing_moves_within_the_stock_limit() {
        fill(log, 0, STOCK);
        probe.packAll();
        idle(HOUR);
        assertTrue(log.packedBytes() > probe.planner().latest().packedLimit().assistAbove());
        assertEquals(0, broker.jmx("StoreWrittenBytes"));

        fill(log, STOCK, 1);
        idle(MINUTE);
        assertTrue(log.stored() > 0);
    }

    @Test
    void nothing_moves_while_the_packed_entries_fit_into_their_part() {
        // Transactional IDs take the broker beyond the stock limit.
        machine.transactionalIds = BUDGET;
        fill(log, 0, 48 * BUDGET / 100);
        idle(HOUR);
        assertEquals(0, log.stored());
    }

    @ParameterizedTest
    @ValueSource(strings = {"enforce", "pack"})
    void a_leader_moves_a_flood_refuses_nobody_and_names_the_client(String mode) {
        setMode(mode);
        FakeLog quiet = log("quiet");
        fill(quiet, 0, 50);
        run(HOUR, second -> atRate(second, 2 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertTrue(peakBytes < MAX_BYTES, "peak " + peakBytes);
        assertEquals(0, broker.missing());
        assertEquals(50, quiet.producers().unpackedCount());
        assertEquals(0, broker.jmx("HeapStep"));
        assertEquals(log.stored(), broker.jmx("StoredEntries"));
        assertEquals(log.producers().store().fileBytes(), broker.jmx("StoreBytes"));

        assertEquals(3, lines("").size(), lines("")::toString);
        assertEquals(1, lines("Tollgate is beyond the stock limit").size());
        assertEquals(1, broker.jmx("BeyondStockLimit"));
        String line = lines(MOVES).get(0);
        assertTrue(line.contains("topic flooded") && line.contains("is client.id \"app\" of user leak"), line);
        idle(WINDOW + MINUTE);
        assertEquals(1, lines("Tollgate no longer moves producers to disk").size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"enforce", "pack"})
    void a_follower_that_is_faster_than_the_background_thread_moves_by_itself(String mode) {
        setMode(mode);
        log.replicas = 0;
        for (long id = 0; id < 10 * BUDGET; id++) {
            write(log, id);
            assertBounded();
        }
        assertHasFirst(10 * BUDGET, log);
    }

    @ParameterizedTest
    @ValueSource(strings = {"enforce", "pack"})
    void a_replay_moves_all_but_its_open_transactions(String mode) {
        setMode(mode);
        FakeLog loading = loading("replayed");
        loading.beginTransaction(0);
        for (long id = 1; id < 10 * BUDGET; id++) {
            replay(loading, id);
            // A load packs only whole slices.
            assertBelow(MAX_BYTES + LogPacking.SLICE * Limits.ENTRY_BYTES);
        }
        loading.open(budget);
        assertHasFirst(10 * BUDGET, loading);
        assertEquals(1, loading.openTransactions());
        assertTrue(loading.producers().store().runs() <= 5, "a load merges its own runs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"observe", "off"})
    void the_other_modes_move_no_packed_entry_of_an_open_log(String mode) {
        fill(log, 0, STOCK);
        probe.packAll();
        setMode(mode);
        fill(log, STOCK, BUDGET);
        idle(MINUTE);
        assertEquals(0, log.stored());
    }

    @Test
    void many_small_logs_stay_bounded_together_while_they_load() {
        for (int partition = 0; partition < 100; partition++) {
            FakeLog loading = loading("wide");
            LongStream.range(0, 500).forEach(id -> replay(loading, id));
            loading.open(budget);
            assertBelow(MAX_BYTES_OF_MANY);
        }
        assertEquals(0, broker.missing());
    }

    @Test
    void many_followers_that_each_add_little_stay_bounded_together() {
        List<FakeLog> wide = topic("wide", 100);
        for (long id = 0; id < 500; id++) {
            for (FakeLog follower : wide) {
                write(follower, id);
            }
            assertBelow(MAX_BYTES_OF_MANY);
        }
        assertEquals(0, broker.missing());
    }

    @Test
    void fetchers_that_go_on_during_a_tick_stay_bounded() {
        List<FakeLog> leaks = List.of(newReplica("clicks"), newReplica("clicks"), newReplica("events"));
        broker.lag = 64;
        broker.fetchedDuringMove = BUDGET / 4;
        broker.fetch(3 * BUDGET, () -> {
            leaks.forEach(this::copyOldProducer);
            assertBounded();
        });
        assertEquals(0, broker.missing());
    }

    @Test
    void an_assist_is_short_however_much_is_due() {
        TinyBroker large = new TinyBroker(125_000);
        FakeLog full = large.copy("clicks", 250_000);
        while (full.stored() == 0) {
            large.write(full, full.added, 0);
        }
        long movedBytes = full.stored() * FakeLog.PACKED_BYTES;
        assertTrue(movedBytes < 3 << 20, movedBytes + " bytes");
    }

    @Test
    @Timeout(120)
    void many_threads_load_at_once_while_the_background_thread_runs() {
        machine.hasThreads = true;
        broker.restart();
        Queue<FakeLog> loaded = new ConcurrentLinkedQueue<>();
        Threads.race(Stream.generate(() -> loading("flooded"))
                .limit(8)
                .map(loading -> (Executable) () -> {
                    LongStream.range(0, 3 * BUDGET).forEach(id -> replay(loading, id));
                    loading.open(broker.budget);
                    loaded.add(loading);
                })
                .toArray(Executable[]::new));
        for (FakeLog one : loaded) {
            synchronized (one) {
                assertHasFirst(3 * BUDGET, one);
            }
        }
        assertEquals(0, broker.jmx("Faults") + broker.jmx("StoreBlocked"));
    }

    @ParameterizedTest
    @EnumSource
    void a_disk_that_takes_nothing_is_reported_once_and_refuses_only_heavy_clients_until_it_works(Trouble trouble) {
        setTrouble(trouble, true);
        run(HOUR, second -> {
            atRate(second, 2 * BUDGET, () -> produce("leak", 1, List.of(log)));
            assertTrue(second % 60 > 0 || produce("neighbour", 1, List.of(log)), "second " + second);
        });
        assertTrue(broker.refused() > 0);
        assertEquals(List.of(1L, 100L), List.of(broker.jmx("StoreBlocked"), broker.jmx("HeapLimitPercent")));
        assertEquals(1, lines(CANNOT_MOVE + log.disk()).size(), lines("")::toString);
        assertEquals(0, broker.missing() + log.stored());
        assertFalse(broker.isOffline());

        setTrouble(trouble, false);
        idle(10 * SECOND);
        assertEquals(0, broker.jmx("StoreBlocked"));
        run(WINDOW, second -> atRate(second, 2 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertBounded();
        assertEquals(0, broker.missing());
    }

    @Test
    void a_full_disk_changes_nothing_within_the_stock_limit() {
        setTrouble(Trouble.FULL, true);
        run(WINDOW, second -> atRate(second, STOCK, () -> assertTrue(produce("leak", 1, List.of(log)))));
        probe.packAll();
        idle(MINUTE);
        assertEquals(0, broker.jmx("StoreBlocked"));
    }

    @Test
    void a_full_disk_is_no_longer_blocked_once_the_flooded_topic_is_deleted() {
        setTrouble(Trouble.FULL, true);
        fill(log, 0, BUDGET);
        assertEquals(1, broker.jmx("StoreBlocked"));
        budget.events().closed(log.in(budget));
        idle(MINUTE + SECOND);
        assertEquals(0, broker.jmx("StoreBlocked"));
    }

    @ParameterizedTest
    @EnumSource
    void a_follower_that_can_neither_store_nor_hold_its_entries_fails_its_directory(Trouble trouble) {
        setTrouble(trouble, true);
        fill(log, 0, 24 * BUDGET / 10);
        idle(MINUTE);
        assertNull(log.failure, "the heap holds these");

        assertThrows(UncheckedIOException.class, () -> fill(log, log.added, BUDGET));
        assertNotNull(log.failure);
        assertBelow(2.75 * BUDGET_BYTES);
        assertEquals(0, broker.missing());
        assertEquals(1, lines(FAILS + log.disk()).size());
    }

    /** Kafka's recovery would answer an IOException by deleting segments. */
    @ParameterizedTest
    @EnumSource
    void a_replay_that_can_neither_store_nor_hold_its_entries_ends_with_a_store_exception(Trouble trouble) {
        FakeLog loading = loading("replayed");
        setTrouble(trouble, true);
        assertThrows(StoreException.class, () -> LongStream.range(0, 4 * BUDGET).forEach(id -> replay(loading, id)));
        assertTrue(loading.entries() > 24 * BUDGET / 10, loading.entries() + " entries");
        assertBelow(2.75 * BUDGET_BYTES);
        assertEquals(1, lines(FAILS).size());

        // The failure may also come with the last record.
        loading.open(budget);
        assertNotNull(loading.failure);
    }

    @Test
    void a_small_share_fails_no_directory_for_entries_that_the_heap_can_hold() {
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.025")));
        setTrouble(Trouble.FULL, true);
        fill(log, 0, 2 * BUDGET);
        idle(MINUTE);
        assertFalse(broker.isOffline());
    }

    @Test
    void a_full_disk_fails_no_directory_for_transactional_ids() {
        setTrouble(Trouble.FULL, true);
        machine.transactionalIds = 3 * BUDGET;
        fill(log, 0, BUDGET / 20);
        idle(MINUTE);
        assertFalse(broker.isOffline());
    }
}
