package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Log.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * One partition on both twins, and the promises between the two. Records, the last stable offset,
 * the open and the aborted transactions, and the set of snapshots are always equal. An entry
 * differs only if {@link Histories} excuses it. Nothing here changes a twin.
 */
final class Partition {
    final String name;
    final Clients clients;
    final Histories histories;
    final Path guardedFolder;
    final Path stockFolder;

    Log guarded;
    Log stock;
    /** What the broker has stored of the log. It may lag behind. */
    Checkpoint checkpoint = new Checkpoint(0, 0);

    private final Excuses excuses;
    private boolean wasLoadedWithoutAgent;

    // As of the latest comparison:
    private final Set<Long> differing = new HashSet<>();
    private boolean cleanersAgree;
    private int countDifference;
    private boolean hasLostSince;

    Partition(String name, Clients clients, Twins twins) throws IOException {
        this.name = name;
        this.clients = clients;
        excuses = twins.excuses;
        histories = new Histories(excuses);
        guardedFolder = Files.createDirectory(twins.guardedDisk.root.resolve(name));
        stockFolder = Files.createDirectory(twins.stockDisk.root.resolve(name));
    }

    void willWrite(List<RawBatch> batches) throws Exception {
        histories.willWrite(batches, stock.endOffset());
    }

    boolean hasOpenTransaction() throws Exception {
        return stock.entries().values().stream().anyMatch(entry -> entry.transactionOffset() >= 0);
    }

    /** The cleaner keeps an empty batch for each entry, so a missing entry would part the logs. */
    boolean canBeCompacted() {
        return !excuses.useIf(!cleanersAgree, Excuse.NO_COMPACTION);
    }

    /** docs/risks.md names this price of a rollback. */
    boolean canBeTruncated() {
        return !excuses.useIf(
                wasLoadedWithoutAgent && guarded.isEmpty() && !stock.isEmpty(), Excuse.EMPTY_AFTER_ROLLBACK);
    }

    /** Kafka alone has loaded a split snapshot, which lacks these producers. */
    void loadedWithoutAgent(Set<Long> producerIds) {
        wasLoadedWithoutAgent = true;
        producerIds.forEach(histories::lostInRollback);
        clients.replaceIfAnyOf(producerIds);
        hasLostSince = true;
    }

    /** Whether the twins may give this producer different answers. */
    boolean differsFor(long producerId) {
        return differing.contains(producerId);
    }

    /** Whether a twin may have lost entries since the latest comparison. */
    boolean hasMoved() {
        return hasLostSince || stock.producerIdCount() - guarded.producerIdCount() != countDifference;
    }

    static Path snapshot(Path folder, long offset) {
        return folder.resolve("%020d.snapshot".formatted(offset));
    }

    static long offsetOf(Path file) {
        return Long.parseLong(file.getFileName().toString().substring(0, 20));
    }

    static TreeSet<Long> snapshots(Path folder) throws IOException {
        TreeSet<Long> offsets = new TreeSet<>();
        for (Path file : files(folder, Disk::isSnapshot)) {
            offsets.add(offsetOf(file));
        }
        return offsets;
    }

    static List<Path> files(Path folder, Predicate<Path> kind) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(kind).sorted().toList();
        }
    }

    void compareRecords() throws IOException {
        assertSame("records", checksums(stockFolder, Disk::isSegment), checksums(guardedFolder, Disk::isSegment));
    }

    /** What consumers and tiered storage rely on. No loss of entries excuses a difference here. */
    void compareLogs() throws Exception {
        compareRecords();
        assertSame(
                "aborted transactions",
                checksums(stockFolder, Partition::isTransactionIndex),
                checksums(guardedFolder, Partition::isTransactionIndex));
        assertSame("status", stock.status(), guarded.status());
        assertSame("snapshots", snapshots(stockFolder), snapshots(guardedFolder));
    }

    /** @param hasFileWork whether the agent's file thread has yet to run */
    void compareEntries(boolean hasFileWork) throws Exception {
        Map<Long, Entry> expected = stock.entries();
        Map<Long, Entry> actual = guarded.entries();
        if (!excuses.useIf(hasFileWork && countsUnswept(actual.size()), Excuse.UNSWEPT_COUNT)) {
            assertSame("size of the map", actual.size(), guarded.entryCount());
            assertSame("ProducerIdCount", actual.size(), guarded.producerIdCount());
        }
        differing.clear();
        cleanersAgree = true;
        countDifference = stock.producerIdCount() - guarded.producerIdCount();
        hasLostSince = false;
        expected.forEach((id, entry) -> compare(id, entry, actual.remove(id)));
        actual.forEach((id, entry) -> compare(id, null, entry));

        List<Long> some =
                clients.someIds().stream().filter(id -> !differsFor(id)).toList();
        assertSame("cleaner's view", stock.cleanersView(some), guarded.cleanersView(some));
    }

    /** A snapshot may correct the map's size before the file thread corrects the metric. */
    private boolean countsUnswept(int entries) throws Exception {
        long surplus = guarded.entryCount() - entries;
        return surplus >= 0 && surplus <= guarded.storedEntries() && guarded.producerIdCount() > entries;
    }

    private void compare(long producerId, Entry expected, Entry actual) {
        if (Objects.equals(expected, actual)) {
            return;
        }
        if (!histories.excuses(producerId, expected, actual)) {
            assertSame("producer " + producerId, expected, actual);
        }
        differing.add(producerId);
        cleanersAgree &= expected != null && actual != null && expected.lastOffset() == actual.lastOffset();
    }

    private static boolean isTransactionIndex(Path file) {
        return file.toString().endsWith(".txnindex");
    }

    private static Map<String, String> checksums(Path folder, Predicate<Path> kind) throws IOException {
        Map<String, String> checksums = new TreeMap<>();
        for (Path file : files(folder, kind)) {
            byte[] bytes = Files.readAllBytes(file);
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            checksums.put(file.getFileName().toString(), bytes.length + " bytes with CRC " + checksum.getValue());
        }
        return checksums;
    }

    void assertSame(String what, Object ofStock, Object ofGuarded) {
        if (!Objects.equals(ofStock, ofGuarded)) {
            throw new AssertionError(
                    name + ", " + what + ":\n  without the agent " + ofStock + "\n  with the agent    " + ofGuarded);
        }
    }
}
