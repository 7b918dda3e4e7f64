package io.tollgate.kafka.keep;

import static io.tollgate.kafka.Threads.race;
import static io.tollgate.kafka.sim.Simulation.DAY;
import static io.tollgate.kafka.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.sim.FakeDisk;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.TinyBroker;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.function.Executable;

/**
 * The scenarios of {@code make test-schedules}. In most, packed entries move to disk or are merged
 * there while Kafka uses their log. Keep them tiny, or a scheduler will not find the one bad order.
 * Each needs a row in tests/schedules/plant-faults.
 */
public final class HeapRaces {
    private static final long NEW = 1_000;

    /** A number of packed entries that is beyond the stock limit, and must move. */
    private static final int DUE = 70;

    // The first producer IDs of the three groups in logWithMergeDue. The last group ends at DUE.
    private static final int EXPIRED = 0;
    private static final int OLD = 50;
    private static final int RECENT = 60;

    private HeapRaces() {}

    /** Two fetchers assist with the move, beside the tick. */
    public static void writers() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", DUE);
        FakeLog events = broker.copy("events", DUE);
        race(() -> fetch(broker, clicks), () -> fetch(broker, events), broker::tick);
        assertTrue(clicks.stored() > 0 && events.stored() > 0);
        broker.assertNothingIsLost();
        finish(broker);
    }

    /** These entries exceed the unpacked limit, so the fetcher packs and then moves. */
    private static void fetch(TinyBroker broker, FakeLog log) {
        LongStream.range(NEW, NEW + 4).forEach(id -> broker.write(log, id, HOUR));
    }

    /** A producer comes back while its entry moves. The guard's lookup takes no log's lock. */
    public static void lookup() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", DUE);
        race(() -> broker.write(clicks, 0, 0), () -> assertTrue(clicks.has(0)), broker::move);
        assertEquals(DUE, lastOffset(clicks, 0));
        broker.assertNothingIsLost();
        finish(broker);
    }

    /** The flooded topic is deleted or moves away, just when its entries move. */
    public static void close() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", DUE);
        broker.move();
        broker.addPacked(clicks, DUE, HOUR);
        race(() -> closeLog(broker, clicks), broker::move);
        finish(broker);
    }

    /** Kafka's expiry removes entries, wherever they are by then, and a sweep counts them. */
    public static void expiry() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithThreeGroups(broker);
        Executable agent = () -> {
            broker.move();
            broker.machine.runFileTasks();
        };
        race(() -> broker.expire(clicks), agent, broker.tracked(clicks)::count);
        assertHas(broker, clicks, ids(OLD, DUE));
        finish(broker);
    }

    /** A producer comes back during a merge, and its new entry moves into another run. */
    public static void merge() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        Executable kafka = () -> {
            broker.write(clicks, OLD, 0);
            broker.tracked(clicks).packing().pack(0);
            broker.tracked(clicks).packing().moveToDisk(Long.MAX_VALUE, Path.of(clicks.disk()));
        };
        race(kafka, broker.machine::runFileTasks);
        assertHas(broker, clicks, ids(OLD, DUE));
        assertEquals(DUE, lastOffset(clicks, OLD));
        finish(broker);
    }

    /** More entries expire during a sweep and a merge. */
    public static void expiryInMerge() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        clicks.expirationMs = HOUR / 2;
        race(() -> broker.expire(clicks), broker.machine::runFileTasks);
        assertHas(broker, clicks, ids(RECENT, DUE));
        finish(broker);
    }

    /** Kafka empties a log during a merge, and other producers write to it. */
    public static void truncation() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        Executable kafka = () -> {
            broker.truncate(clicks);
            broker.addPacked(clicks, 5, 0);
        };
        race(kafka, broker.machine::runFileTasks);
        assertHas(broker, clicks, ids(0, 5));
        finish(broker);
    }

    /** A log closes during a sweep and a merge, which then find their file closed. */
    public static void closeInMerge() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        race(() -> closeLog(broker, clicks), broker.machine::runFileTasks);
        finish(broker);
    }

    /** The background thread lists the stored producers for the quota, during a merge. */
    public static void listing() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        List<Long> listed = new ArrayList<>();
        Executable lister = () -> clicks.producers()
                .store()
                .producerIds()
                .forEachRemaining(group -> LongStream.of(group).forEach(listed::add));
        race(lister, broker.machine::runFileTasks);
        assertEquals(List.copyOf(ids(OLD, DUE)), listed.stream().sorted().toList());
        finish(broker);
    }

    /** A segment rolls, while a merge replaces the run that its snapshot reads, and more moves. */
    public static void roll() throws IOException {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = logWithMergeDue(broker);
        broker.addPacked(clicks, DUE, 0);
        try (Folder folder = new Folder(broker, clicks)) {
            race(() -> folder.roll(1_000), broker.machine::runFileTasks, broker::move);
            folder.assertLoads(1_000, ids(OLD, 2 * DUE));
        }
        assertHas(broker, clicks, ids(OLD, 2 * DUE));
        finish(broker);
    }

    /** An older file shrinks to a delta file, while entries move. */
    public static void cleaning() throws IOException {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", DUE);
        try (Folder folder = new Folder(broker, clicks)) {
            folder.roll(1_000);
            folder.roll(2_000);
            // As after a truncation, Kafka writes the second snapshot anew.
            race(broker.machine::runFileTasks, broker::move, () -> folder.roll(2_000));
            folder.assertLoads(1_000, ids(0, DUE));
            folder.assertLoads(2_000, ids(0, DUE));
        }
        broker.assertNothingIsLost();
        finish(broker);
    }

    /** A log replays its records and opens. Until then, only its thread may move its entries. */
    public static void load() {
        TinyBroker broker = new TinyBroker();
        broker.copy("clicks", DUE / 2);
        FakeLog orders = new FakeLog("orders", 0);
        broker.logs.add(orders);
        Executable loader = () -> {
            broker.write(orders, NEW, 0);
            broker.addPacked(orders, DUE, 0);
            orders.open(broker.budget);
        };
        race(loader, broker::move);
        broker.assertNothingIsLost();
        finish(broker);
    }

    private static FakeLog logWithThreeGroups(TinyBroker broker) {
        FakeLog log = broker.log("clicks");
        log.expirationMs = DAY;
        broker.addPacked(log, OLD - EXPIRED, 2 * DAY);
        broker.addPacked(log, RECENT - OLD, HOUR);
        broker.addPacked(log, DUE - RECENT, 0);
        return log;
    }

    /** Returns a log whose one run has mostly expired, so that a sweep and a rewrite are due. */
    private static FakeLog logWithMergeDue(TinyBroker broker) {
        FakeLog log = logWithThreeGroups(broker);
        broker.move();
        assertEquals(DUE, log.stored());
        broker.expire(log);
        return log;
    }

    /** As the hooks before and after Kafka closes a log. */
    private static void closeLog(TinyBroker broker, FakeLog log) {
        broker.budget.events().closed(broker.tracked(log));
        broker.tracked(log).withLock(log.producers().store()::close);
    }

    private static Set<Long> ids(long from, long to) {
        return LongStream.range(from, to).boxed().collect(Collectors.toCollection(TreeSet::new));
    }

    private static long lastOffset(FakeLog log, long producerId) {
        synchronized (log) {
            return ((PackedEntry) log.producers().get(producerId)).lastOffset();
        }
    }

    /** Once the file thread is done, the log has just these producers, each of them once. */
    private static void assertHas(TinyBroker broker, FakeLog log, Set<Long> producerIds) {
        broker.machine.runFileTasks();
        assertEquals(producerIds.size(), log.entries(), "entries");
        assertEquals(producerIds, log.producerIds());
    }

    /** Checks what holds after each race, and closes the store's files. */
    private static void finish(TinyBroker broker) {
        broker.assertUsageIsTheSum();
        assertFalse(broker.probe.storeFiles().isBlocked(), "the store is blocked");
        for (FakeLog log : broker.logs) {
            assertNull(log.failure, "failure of the log directory");
            log.producers().store().close();
        }
    }

    /** The directory of one log. */
    private record Folder(TinyBroker broker, FakeLog log) implements Closeable {
        Folder {
            log.directory = assertDoesNotThrow(() -> Files.createTempDirectory(FakeDisk.fastFolder(), "race"));
        }

        private Path snapshot(long offset) {
            return log.directory.resolve("%020d.snapshot".formatted(offset));
        }

        void roll(long offset) throws IOException {
            synchronized (log) {
                Files.deleteIfExists(snapshot(offset));
                assertTrue(broker.budget.snapshots().write(broker.tracked(log), snapshot(offset), true));
            }
        }

        void load(long offset, FakeLog into, HeapBudget budget) throws IOException {
            into.directory = log.directory;
            SnapshotLoads.Search search = budget.loads().begin(into.in(budget), 0, 0);
            assertEquals(List.of(), search.read(snapshot(offset)));
            search.end();
            into.open(budget);
        }

        /** A startup loads the snapshot at this offset, which must have just these producers. */
        void assertLoads(long offset, Set<Long> producerIds) throws IOException {
            FakeLog loaded = new FakeLog(log.topic(), 0);
            load(offset, loaded, new FakeMachine().budget());
            assertEquals(producerIds, loaded.producerIds());
            assertEquals(producerIds.size(), loaded.entries(), "entries after a startup");
            loaded.clear();
        }

        @Override
        public void close() throws IOException {
            for (File file : log.directory.toFile().listFiles()) {
                Files.delete(file.toPath());
            }
            Files.delete(log.directory);
        }
    }
}
