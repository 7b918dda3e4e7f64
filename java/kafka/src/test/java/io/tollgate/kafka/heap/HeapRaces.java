package io.tollgate.kafka.heap;

import static io.tollgate.kafka.Threads.race;
import static io.tollgate.kafka.heap.Simulation.DAY;
import static io.tollgate.kafka.heap.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** Each scenario begins above the last resort, so that the tick and each writer want to forget. */
public final class HeapRaces {
    private static final long NEW = 1_000;

    private HeapRaces() {}

    /** Two fetchers help to forget, beside the tick. */
    public static void writers() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 140);
        FakeLog events = broker.copy("events", 140);
        race(() -> fetch(broker, clicks), () -> fetch(broker, events), broker::tick);
        assertTrue(broker.budget.forgetter.entries() > 0);
        broker.assertUsageIsTheSum();
        broker.assertFoundOrCounted();
        broker.assertNoHarm();
    }

    private static void fetch(TinyBroker broker, FakeLog log) {
        for (int i = 0; i < 3; i++) {
            broker.write(log, NEW + i, HOUR);
        }
    }

    /** The oldest producer comes back while its entry is being forgotten. */
    public static void lookUp() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 280);
        race(() -> broker.write(clicks, 0, 0), broker::tick);
        assertTrue(clicks.has(0));
        broker.assertUsageIsTheSum();
        broker.assertFoundOrCounted();
        broker.assertNoHarm();
    }

    /** The flooded topic is deleted or moves away. */
    public static void close() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 280);
        race(() -> broker.budget.events().closed(broker.tracked(clicks)), broker::tick);
        broker.assertUsageIsTheSum();
        broker.assertFoundOrCounted();
        broker.assertNoHarm();
    }

    /** Kafka empties the flooded log. A smaller topic has active producers. */
    public static void truncation() {
        TinyBroker broker = new TinyBroker();
        broker.addPacked(broker.log("busy"), 130, 0);
        FakeLog clicks = broker.copy("clicks", 160);
        race(() -> broker.truncate(clicks), broker::tick);
        broker.assertUsageIsTheSum();
        broker.assertNoHarm();
    }

    /** Enough has expired, so neither fetcher has to forget anything. */
    public static void expiry() {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 1);
        FakeLog events = broker.copy("events", 1);
        FakeLog busy = broker.log("busy");
        busy.expirationMs = DAY;
        broker.addPacked(busy, 60, 2 * DAY);
        broker.addPacked(busy, 200, 0);
        race(() -> broker.write(clicks, NEW, HOUR), () -> broker.write(events, NEW, HOUR));
        broker.assertUsageIsTheSum();
        broker.assertNoHarm();
    }

    /** A segment rolls, while the tick and the fetcher of another log pack and forget. */
    public static void roll() throws IOException {
        TinyBroker broker = new TinyBroker();
        FakeLog clicks = broker.copy("clicks", 200);
        broker.write(clicks, NEW, HOUR);
        broker.write(clicks, NEW + 1, HOUR);
        FakeLog events = broker.copy("events", 80);
        clicks.directory = Files.createTempDirectory("roll");
        Path snapshot = clicks.directory.resolve("00000000000001000000.snapshot");
        Set<Long> before = clicks.producerIds();
        Set<Long> after = new HashSet<>();
        try {
            race(
                    () -> {
                        synchronized (clicks) {
                            assertTrue(broker.budget.snapshots().write(broker.tracked(clicks), snapshot, false));
                            after.addAll(clicks.producerIds());
                        }
                    },
                    () -> broker.write(events, NEW, HOUR),
                    broker::tick);
            Set<Long> loaded = load(snapshot);
            assertTrue(before.containsAll(loaded) && loaded.containsAll(after), "the snapshot is whole");
        } finally {
            for (File file : clicks.directory.toFile().listFiles()) {
                Files.delete(file.toPath());
            }
            Files.delete(clicks.directory);
        }
        broker.assertUsageIsTheSum();
        broker.assertFoundOrCounted();
        broker.assertNoHarm();
    }

    private static Set<Long> load(Path snapshot) throws IOException {
        HeapBudget next = new FakeMachine().budget();
        next.configure(TinyBroker.SETTINGS);
        FakeLog log = new FakeLog("clicks", 0);
        log.directory = snapshot.getParent();
        SnapshotLoads.Search search = next.loads().begin(log.in(next), 0);
        assertEquals(0, search.read(snapshot).size());
        search.end();
        assertEquals(0, next.forgetter.entries(), "entries lost in the load");
        return log.producerIds();
    }
}
