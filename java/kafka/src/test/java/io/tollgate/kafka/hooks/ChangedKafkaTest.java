package io.tollgate.kafka.hooks;

import static io.tollgate.kafka.hooks.ChangedKafka.call;
import static io.tollgate.kafka.hooks.ChangedKafka.constant;
import static io.tollgate.kafka.hooks.ChangedKafka.pause;
import static io.tollgate.kafka.hooks.ChangedKafka.removed;
import static io.tollgate.kafka.hooks.ProducerStateHook.ENTRY;
import static io.tollgate.kafka.hooks.ProducerStateHook.MANAGER;
import static io.tollgate.kafka.store.block.PackedEntry.NONE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.disk.Snapshots;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.snapshot.Selection;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.PackedEntries;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.MethodVisitor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * On a Kafka that behaves differently, the agent keeps its promises or says what is off. {@link
 * ProducerStateHookTest} has the Kafkas with further fields.
 */
class ChangedKafkaTest {
    private final Lines lines = new Lines();

    @TempDir
    private Path folder;

    @AfterEach
    void close() {
        lines.close();
    }

    static Stream<Arguments> changesThatBreakPacking() {
        return Stream.of(
                argumentSet("snapshots of version 2", MANAGER, "writeSnapshot", constant(1, 2), "another version"),
                argumentSet("no reader for version 1", MANAGER, "readSnapshot", constant(1, 2), "unknown file version"),
                argumentSet(
                        "a snapshot has the first offset",
                        MANAGER,
                        "writeSnapshot",
                        call("lastDataOffset", "firstDataOffset"),
                        "Kafka writes other values"),
                argumentSet(
                        "the reader takes another field",
                        MANAGER,
                        "readSnapshot",
                        call("lastSequence", "offsetDelta"),
                        "Kafka reads other values"),
                argumentSet(
                        "the reader throws an Error",
                        MANAGER,
                        "readSnapshot",
                        call("crc", "gone"),
                        "NoSuchMethodError"),
                argumentSet(
                        "the newest batch comes first",
                        ENTRY,
                        "addBatchMetadata",
                        call("add", "offerFirst"),
                        "other values than were written"),
                argumentSet("no batch ever goes", ENTRY, "addBatchMetadata", constant(5, -1), "10000 batches"),
                argumentSet(
                        "another rule for expiry",
                        MANAGER,
                        "isProducerExpired",
                        call("isEmpty", "isPresent"),
                        "expire by another rule"));
    }

    @ParameterizedTest
    @MethodSource("changesThatBreakPacking")
    void packing_is_off_and_the_log_says_why(String owner, String method, UnaryOperator<MethodVisitor> edit, String why)
            throws Exception {
        new ChangedKafka(owner, method, edit).run(Inside.class, "packingIsOff", folder);
        assertOneLine("Tollgate does not bound the heap", why);
    }

    @Test
    void a_broker_without_a_guard_then_logs_the_loss_of_packed_entries() throws Exception {
        new ChangedKafka(MANAGER, "isProducerExpired", call("lastTimestamp", "lastDataOffset"))
                .run(Inside.class, "loadSplitSnapshot", folder);
        assertOneLine("Tollgate has lost packed producers of orders-0", "lacks what packing needs");
    }

    @Test
    void after_an_internal_error_no_snapshot_is_left_that_lacks_entries() throws Exception {
        new ChangedKafka(Snapshots.class.getName(), "save", call("freeze", "gone"))
                .run(Inside.class, "failToWrite", folder);
        assertLogged("Tollgate cannot write", "That snapshot stays empty");
    }

    @Test
    void after_an_internal_error_kafka_discards_a_split_snapshot() throws Exception {
        new ChangedKafka(SnapshotLoads.class.getName(), "readSnapshot", call("reserveBuffer", "gone"))
                .run(Inside.class, "failToLoad", folder);
        assertLogged("Tollgate has lost packed", "it could not read them");
    }

    private void assertLogged(String beginning, String why) {
        List<String> said = lines.soFar();
        assertTrue(said.stream().anyMatch(line -> line.startsWith(beginning) && line.contains(why)), said.toString());
    }

    @Test
    void entries_with_twenty_batches_are_counted_packed_and_all_seen_by_a_new_reader() throws Exception {
        new ChangedKafka(ENTRY, "addBatchMetadata", constant(5, 20)).run(Inside.class, "packTwentyBatches", folder);
        assertEquals(List.of(), lines.soFar());
    }

    @Test
    void another_way_to_describe_producers_leaves_packing_on() throws Exception {
        new ChangedKafka("kafka.cluster.Partition", "activeProducerState", removed())
                .run(Inside.class, "onlyDescribingIsOff", folder);
        assertOneLine("Tollgate does not shorten the answer to DescribeProducers", "activeProducerState");
    }

    @Test
    void another_way_to_end_transactions_leaves_packing_on() throws Exception {
        new ChangedKafka(MANAGER, "completeTxn", removed()).run(Inside.class, "onlyMergingIsOff", folder);
        assertOneLine("Tollgate does not bound ended transactions", "completeTxn");
    }

    static Stream<Arguments> changesThatBreakPackedIds() {
        String id = "org.apache.kafka.coordinator.transaction.TransactionMetadata";
        String manager = "kafka.coordinator.transaction.TransactionStateManager";
        return Stream.of(
                argumentSet(
                        "a retired ID looks usable",
                        id,
                        "pendingTransitionInProgress",
                        call("isPresent", "isEmpty"),
                        "does not show a retired ID"),
                argumentSet("no expiry", id, "prepareDead", removed(), "prepareDead"),
                argumentSet(
                        "a further walk",
                        manager,
                        "shutdown",
                        call("clear", "metadataPerTransactionalId"),
                        "shutdown uses the IDs in an unknown way"));
    }

    @ParameterizedTest
    @MethodSource("changesThatBreakPackedIds")
    void transactional_ids_stay_unpacked_and_the_log_says_why(
            String owner, String method, UnaryOperator<MethodVisitor> edit, String why) throws Exception {
        new ChangedKafka(owner, method, edit).run(Inside.class, "onlyPackedIdsAreOff", folder);
        assertOneLine("Tollgate does not pack transactional IDs", why);
    }

    @Test
    void packing_needs_no_transaction_coordinator() throws Exception {
        new ChangedKafka("kafka.server.KafkaApis", "txnCoordinator", removed())
                .run(Inside.class, "packingIsOn", folder);
        assertEquals(List.of(), lines.soFar());
    }

    /** If they looked active, a round would take the idle entries of other topics instead. */
    @Test
    void idle_entries_stay_idle_until_a_slow_truncation_has_removed_them() throws Exception {
        new ChangedKafka(MANAGER, "truncateFullyAndStartAt", pause(1)).run(Inside.class, "truncateSlowly", folder);
    }

    @Test
    void a_start_does_not_wait_for_a_disk_that_hangs() throws Exception {
        new ChangedKafka(MANAGER, "writeSnapshot", pause(60_000)).run(Inside.class, "proveImpatiently", folder);
        assertOneLine("Tollgate could not finish its test of packing", "it takes too long");
    }

    @Test
    void the_self_test_takes_the_first_folder_that_works_and_leaves_nothing_there() throws IOException {
        assertNull(new SelfTestRun(List.of(folder + "/missing", folder.toString()), 60_000).await());
        assertEquals(List.of(), lines.soFar());
        assertEquals(List.of(), List.of(folder.toFile().list()));
    }

    @Test
    void it_writes_into_no_log_directory_and_packing_stays_on_without_a_file() throws IOException {
        Files.createFile(folder.resolve("meta.properties"));
        Path inside = Files.createDirectory(folder.resolve("tmp"));
        assertNull(new SelfTestRun(List.of(folder.toString(), inside.toString()), 60_000).await());
        assertOneLine("Tollgate could not finish its test of packing", "temporary file");
    }

    private void assertOneLine(String beginning, String part) {
        List<String> said = lines.soFar();
        assertTrue(
                said.size() == 1
                        && said.get(0).startsWith(beginning)
                        && said.get(0).contains(part),
                said.toString());
    }

    /** Runs in a changed Kafka. */
    static final class Inside {
        private static final long NOW_MS = 1_800_000_000_000L;

        private Inside() {}

        static void packingIsOn(Path folder) {
            assertEquals("none", partsOffAfterStart());
        }

        static void packingIsOff(Path folder) {
            assertEquals("heap-budget", partsOffAfterStart());
        }

        static void onlyDescribingIsOff(Path folder) {
            assertEquals("describe-producers", partsOffAfterStart());
        }

        static void onlyPackedIdsAreOff(Path folder) {
            assertEquals("packed-ids", partsOffAfterStart());
        }

        static void onlyMergingIsOff(Path folder) {
            assertEquals("ended-transactions", partsOffAfterStart());
        }

        static void proveImpatiently(Path folder) throws InterruptedException {
            SelfTestRun run = new SelfTestRun(List.of(folder.toString()), 100);
            assertNull(run.await());
            run.interrupt();
            run.join();
        }

        static void loadSplitSnapshot(Path folder) throws IOException {
            PackedEntry link = new PackedEntry(NONE, (short) NONE, NONE, 0, NONE, new long[] {1, NOW_MS, 500, 0});
            ProducerStateManager.writeSnapshot(
                    folder.resolve("00000000000000000010.snapshot").toFile(), Map.of(-1L, entryOf(link)), false);
            // A recovery loads it twice, and the loss counts once.
            manager(folder).truncateAndReload(0, 10, NOW_MS);
            manager(folder).truncateAndReload(0, 10, NOW_MS);
        }

        static void failToWrite(Path folder) throws IOException {
            ProducerStateManager manager = manager(folder);
            manager.loadProducerEntry(entryOf(Entries.open(0, 0)));
            Managers.logOf(manager).state().producers().addPacked(Entries.nonTransactionalOnes(1, 20_000));
            manager.updateMapEndOffset(30_000);
            exceedStockLimit(manager);
            // As if the failed write had got far.
            Files.write(folder.resolve("00000000000000030000.snapshot"), new byte[1 << 20]);
            manager.takeSnapshot();
            assertEquals(20_001, manager.activeProducers().size());

            ProducerStateManager restarted = manager(folder);
            restarted.truncateAndReload(0, 30_000, NOW_MS);
            assertEquals(0, restarted.mapEndOffset(), "where the replay begins");
        }

        static void failToLoad(Path folder) throws IOException {
            ImmutableEntries entries = new ImmutableEntries(
                    List.of(Entries.open(0, 0)),
                    PackedEntries.EMPTY.with(Entries.nonTransactionalOnes(1, 500)),
                    List.of(),
                    0);
            new PackedFolder(() -> folder)
                    .write(
                            folder.resolve("00000000000000001000.snapshot"),
                            new Selection(entries, 1, PackedEntry::lastTimeMs),
                            1,
                            false);
            ProducerStateManager manager = manager(folder);
            manager.truncateAndReload(0, 1_000, NOW_MS);
            assertEquals(0, manager.mapEndOffset(), "where the replay begins");
            assertEquals(0, manager.activeProducers().size());
        }

        static void truncateSlowly(Path folder) throws Exception {
            ProducerStateManager manager = manager(folder);
            TrackedLog log = Managers.logOf(manager);
            PackedEntry entry = Entries.nonTransactional(1, 5);
            log.state().producers().addPacked(List.of(entry));
            manager.updateMapEndOffset(10);
            log.open(manager, cause -> {});
            log.times().observe(0, 1, NOW_MS, 1_000);
            log.times().observe(1_000, 1, NOW_MS, 1_000);

            FutureTask<?> truncation = new FutureTask<>(() -> {
                manager.truncateFullyAndStartAt(0);
                return null;
            });
            Thread thread = new Thread(truncation);
            synchronized (log.state().producers()) {
                thread.start();
                while (thread.isAlive() && thread.getState() != Thread.State.BLOCKED) {
                    Thread.sleep(1);
                }
                assertEquals(1_000, log.times().idleMs(entry));
            }
            truncation.get();
            assertEquals(0, log.size().entries());
            assertEquals(0, log.times().idleMs(entry), "its offset will be used again");
        }

        static void packTwentyBatches(Path folder) throws IOException {
            assertEquals("none", partsOffAfterStart());
            // Each further batch is an object of 40 bytes.
            assertTrue(ObjectSizes.HERE.entry() >= ObjectSizes.COMPRESSED.entry() + 15 * 40);
            assertTrue(ObjectSizes.HERE.openTransaction() >= ObjectSizes.COMPRESSED.openTransaction() + 15 * 40);

            ProducerStateManager manager = manager(folder);
            int producers = 10_100;
            long[] batches = LongStream.range(0, 20 * PackedEntry.FIELDS).toArray();
            for (long id = 0; id < producers; id++) {
                manager.loadProducerEntry(entryOf(new PackedEntry(id, (short) 0, NONE, NOW_MS, NONE, batches)));
            }
            List<?> before = List.copyOf(manager.activeProducers().get(7L).batchMetadata());
            assertEquals(20, before.size());
            ProducerMap<?> map = Managers.logOf(manager).state().producers();
            assertEquals(producers, map.pack(producers));

            assertEquals(producers, new HashMap<>(manager.activeProducers()).size());
            ResponseCallbacks.willDescribe();
            assertEquals(producers, new HashMap<>(manager.activeProducers()).size(), "a stock broker lists all");
            exceedStockLimit(manager);
            ResponseCallbacks.willDescribe();
            assertTrue(new HashMap<>(manager.activeProducers()).size() <= 10_000);
            ResponseCallbacks.hasDescribed(null);
            synchronized (manager) {
                assertEquals(
                        before, List.copyOf(manager.lastEntry(7).orElseThrow().batchMetadata()));
            }
        }

        private static void exceedStockLimit(ProducerStateManager manager) {
            HeapCallbacks.budget().configure(Simulation.settings(Map.of("producer.id.quota.heap.share", "0.0000001")));
            Managers.logOf(manager).open(manager, cause -> {});
        }

        private static String partsOffAfterStart() {
            FeatureState features = InstalledAgent.features();
            features.check(Feature.Group.LOGS, Inside.class.getClassLoader(), Map.of("process.roles", "broker"));
            return features.parts.namesOfThoseOff();
        }

        private static ProducerStateManager manager(Path folder) throws IOException {
            ProducerStateManagerConfig config = new ProducerStateManagerConfig(86_400_000, false);
            return new ProducerStateManager(new TopicPartition("orders", 0), folder.toFile(), 1, config, Time.SYSTEM);
        }

        private static ProducerStateEntry entryOf(PackedEntry packed) {
            return (ProducerStateEntry) KafkaEntries.fromPacked(List.of(packed)).get(0);
        }
    }
}
