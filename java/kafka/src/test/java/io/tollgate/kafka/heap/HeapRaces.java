package io.tollgate.kafka.heap;

import static io.tollgate.kafka.Threads.race;
import static io.tollgate.kafka.heap.sim.Simulation.DAY;
import static io.tollgate.kafka.heap.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.sim.FakeDisk;
import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.FakeMachine;
import io.tollgate.kafka.heap.sim.TinyBroker;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.heap.state.IdleFile;
import io.tollgate.kafka.pack.PackedEntry;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/**
 * The scenarios of {@code make test-schedules}. Most have more state than the last resort allows,
 * and enough of it can be evicted without harm. Keep them tiny, or a scheduler will not find the
 * one bad order. Each needs a row in tests/schedules/plant-faults.
 */
public final class HeapRaces {
    private static final long NEW = 1_000;

    private HeapRaces() {}

    /** Two fetchers assist with the eviction, beside the tick. */
    public static void writers() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 140);
        FakeLog events = broker.copy("events", 140);
        race(() -> fetch(broker, clicks), () -> fetch(broker, events), broker::tick);
        assertTrue(broker.probe.forgetter().entries() > 0);
        assertTrue(clicks.entries() + events.entries() >= 200, "several threads have freed the same excess");
        broker.assertPromises();
    }

    /** The second entry exceeds the unpacked limit, so the fetcher packs and then evicts. */
    private static void fetch(TinyBroker broker, FakeLog log) {
        broker.write(log, NEW, HOUR);
        broker.write(log, NEW + 1, HOUR);
    }

    /** A copy has just enough history for the excess, and more arrives during the round. */
    public static void arrivals() {
        TinyBroker broker = new TinyBroker();
        broker.addPacked(broker.log("busy"), 210, 0);
        FakeLog clicks = broker.copy("clicks", 30);
        race(() -> broker.addPacked(clicks, 30, HOUR), broker::forget);
        broker.assertPromises();
    }

    /** The oldest producer comes back while its entry is being forgotten. */
    public static void lookup() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 280);
        race(() -> broker.write(clicks, 0, 0), broker::forget);
        assertTrue(clicks.has(0));
        broker.assertPromises();
    }

    /** The flooded topic is deleted or moves away. */
    public static void close() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 280);
        race(() -> broker.budget.events().closed(broker.tracked(clicks)), broker::forget);
        broker.assertPromises();
    }

    /** Kafka empties a log, and active producers get the offsets of its idle ones. */
    public static void truncation() {
        truncateAfterViews(0);
    }

    /**
     * Kafka empties a log just when a batch is about to remove entries. A scheduler rarely hits
     * that moment by chance. So Kafka waits for the agent's third view of the log: the first view
     * plans the round, the second chooses the entries, and the third belongs to their removal.
     */
    public static void truncationInBatch() {
        truncateAfterViews(3);
    }

    private static void truncateAfterViews(int count) {
        TinyBroker broker = new TinyBroker();
        broker.addPacked(broker.log("busy"), 210, 0);
        FakeLog clicks = broker.log("clicks");
        broker.addPacked(clicks, 30, HOUR);
        broker.letBecomeIdle(clicks);
        CountDownLatch views = new CountDownLatch(count);
        clicks.duringView = views::countDown;
        Executable kafka = () -> {
            views.await();
            broker.truncate(clicks);
            broker.addPacked(clicks, 5, 0);
        };
        race(kafka, broker::forget);
        assertEquals(5, clicks.entries(), "new entries");
        broker.assertUsageIsTheSum();
        broker.assertNoHarm();
    }

    /** Enough has expired, whether Kafka, a fetcher or the background thread removes it. */
    public static void expiry() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 1);
        FakeLog busy = broker.log("busy");
        busy.expirationMs = DAY;
        broker.addPacked(busy, 60, 2 * DAY);
        broker.addPacked(busy, 200, 0);
        race(() -> broker.expire(busy), () -> fetch(broker, clicks), broker::forget);
        assertEquals(200, busy.entries());
        assertEquals(0, broker.probe.forgetter().entries(), "entries counted as forgotten");
        broker.assertUsageIsTheSum();
        broker.assertNoHarm();
    }

    /** An operator stops the forgetting. Only a step that has begun may still remove entries. */
    public static void mode() {
        TinyBroker broker = new TinyBroker();
        List<FakeLog> logs =
                Stream.generate(() -> broker.copy("clicks", 90)).limit(3).toList();
        LongSupplier evictedLogs =
                () -> logs.stream().filter(log -> log.entries() < log.added).count();
        AtomicLong evictedBefore = new AtomicLong();
        Executable operator = () -> {
            broker.budget.configure(TinyBroker.MODE_PACK);
            evictedBefore.set(evictedLogs.getAsLong());
        };
        race(operator, broker::forget);
        assertTrue(evictedLogs.getAsLong() <= evictedBefore.get() + 1, "forgotten in mode pack");
        broker.assertPromises();
    }

    /** A segment rolls, while the tick packs and forgets. */
    public static void roll() throws IOException {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 280);
        broker.write(clicks, NEW, HOUR);
        try (Folder folder = new Folder(broker, clicks)) {
            Set<Long> before = clicks.producerIds();
            Set<Long> after = new HashSet<>();
            Executable kafka = () -> {
                folder.roll(1_000);
                after.addAll(clicks.producerIds());
            };
            race(kafka, broker::tick);
            folder.assertLoads(1_000, after, before);
        }
        broker.assertPromises();
    }

    /** An older file shrinks to a delta file, while entries are evicted. */
    public static void cleaning() throws IOException {
        TinyBroker broker = new TinyBroker();
        broker.addPacked(broker.log("busy"), 200, 0);
        FakeLog clicks = broker.copy("clicks", 60);
        try (Folder folder = new Folder(broker, clicks)) {
            Set<Long> before = clicks.producerIds();
            folder.roll(1_000);
            folder.roll(2_000);
            // As after a truncation, Kafka writes the second snapshot anew.
            race(broker.machine::runFileTasks, broker::forget, () -> folder.roll(2_000));
            folder.assertLoads(1_000, clicks.producerIds(), before);
            folder.assertLoads(2_000, clicks.producerIds(), before);
        }
        broker.assertPromises();
    }

    /** A log loads a snapshot and opens. Its entries count as active, so a copy has to give way. */
    public static void load() throws IOException {
        TinyBroker earlier = new TinyBroker();
        FakeLog saved = earlier.copy("orders", 60);
        TinyBroker broker = new TinyBroker();
        broker.copy("clicks", 280);
        FakeLog orders = new FakeLog("orders", 0);
        orders.added = saved.added;
        broker.logs.add(orders);
        try (Folder folder = new Folder(earlier, saved)) {
            folder.roll(1_000);
            race(() -> folder.load(1_000, orders, broker.budget), broker::forget);
        }
        assertEquals(saved.producerIds(), orders.producerIds());
        broker.assertPromises();
    }

    /** A clock is saved, while Kafka truncates its log and active producers get the offsets. */
    public static void savedClock() {
        TinyBroker broker = new TinyBroker();
        try (FakeDisk disk = new FakeDisk()) {
            FakeLog clicks = logWithSaveDue(broker, disk);
            Executable kafka = () -> {
                broker.truncate(clicks);
                disk.newEpoch(clicks);
                broker.addPacked(clicks, 5, 0);
            };
            race(broker.machine::runFileTasks, kafka);

            PackedEntry active = clicks.packedEntries().findAny().orElseThrow();
            assertEquals(0, clicks.in(new FakeMachine().budget()).idleMs(active), "idle after a crash");
        }
    }

    /** Kafka closes a log and deletes its files, while its clock is saved. */
    public static void deletion() {
        deleteAfterDirectoryCalls(0);
    }

    /**
     * Kafka deletes a log just when a save is about to create its file. A save asks for the log's
     * directory three times, and the last time after it has checked that the log is open.
     */
    public static void deletionBeforeWrite() {
        deleteAfterDirectoryCalls(3);
    }

    private static void deleteAfterDirectoryCalls(int count) {
        TinyBroker broker = new TinyBroker();
        try (FakeDisk disk = new FakeDisk()) {
            FakeLog clicks = logWithSaveDue(broker, disk);
            Path file = clicks.directory.resolve(IdleFile.NAME);
            CountDownLatch calls = new CountDownLatch(count);
            clicks.duringDirectoryCall = calls::countDown;
            Executable kafka = () -> {
                calls.await();
                broker.budget.events().closed(broker.tracked(clicks));
                Files.deleteIfExists(file);
            };
            race(broker.machine::runFileTasks, kafka);
            assertFalse(Files.exists(file), "a file was written after its log had closed");
        }
    }

    private static FakeLog logWithSaveDue(TinyBroker broker, FakeDisk disk) {
        FakeLog clicks = broker.log("clicks");
        disk.add(clicks);
        broker.addPacked(clicks, 110, HOUR);
        broker.letBecomeIdle(clicks);
        broker.tick();
        assertTrue(broker.tracked(clicks).savedClock().isDue());
        return clicks;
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
            SnapshotLoads.Search search = budget.loads().begin(into.in(budget), 0);
            assertEquals(List.of(), search.read(snapshot(offset)));
            search.end();
            budget.events().opened(into.in(budget), into, () -> false);
        }

        void assertLoads(long offset, Set<Long> required, Set<Long> allowed) throws IOException {
            HeapBudget next = new FakeMachine().budget();
            FakeLog loaded = new FakeLog(log.topic(), 0);
            load(offset, loaded, next);
            assertEquals(0, new BudgetProbe(next).forgetter().entries(), "entries lost in the load");
            Set<Long> ids = loaded.producerIds();
            assertTrue(ids.containsAll(required) && allowed.containsAll(ids), "the snapshot is not whole");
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
