package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Log.Checkpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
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
    /** The bytes of a batch's offset and length. */
    private static final int BATCH_PREFIX = 12;

    final String name;
    final Clients clients;
    final Histories histories;
    final DiskBound bound;
    final Path guardedFolder;
    final Path stockFolder;

    Log guarded;
    Log stock;
    /** What the broker has stored of the log. It may lag behind. */
    Checkpoint checkpoint = new Checkpoint(0, 0);

    /** Whether the next start must find all producers, although a file is lost. */
    boolean mustForgetNobody;

    private final Excuses excuses;
    private boolean wasLoadedWithoutAgent;

    // As of the latest comparison:
    private final Set<Long> differing = new HashSet<>();
    private boolean cleanersAgree;
    private int countDifference;
    private boolean hasLostSince;
    /** The entries that the agent has counted as forgotten since then. */
    private long countedSince;

    /** @param logDir the index of its log directory */
    Partition(String name, int logDir, Clients clients, Twins twins) throws IOException {
        this.name = name;
        this.clients = clients;
        excuses = twins.excuses;
        histories = new Histories(excuses);
        guardedFolder =
                Files.createDirectory(twins.guardedDisk.logDirs.get(logDir).resolve(name));
        stockFolder = Files.createDirectory(twins.stockDisk.logDirs.get(logDir).resolve(name));
        bound = new DiskBound(twins, this);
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

    long startOffset() throws Exception {
        return (stock == null ? checkpoint : stock.checkpoint()).startOffset();
    }

    /** Returns the first offset of each batch in the log. */
    Set<Long> batchOffsets() throws IOException {
        Set<Long> offsets = new HashSet<>();
        for (Path file : files(stockFolder, Disk::isSegment)) {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            for (int at = 0; at + BATCH_PREFIX <= bytes.limit(); at += BATCH_PREFIX + bytes.getInt(at + Long.BYTES)) {
                offsets.add(bytes.getLong(at));
            }
        }
        return offsets;
    }

    /** The guarded twin has replayed its log for a lost file. See {@link Histories#replayed}. */
    void replayed(long offset, boolean hasOlderEntries) {
        histories.replayed(offset, hasOlderEntries);
        hasLostSince = true;
    }

    void countedAsForgotten(long entries) {
        countedSince += entries;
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
        return offsets(folder, Disk::isSnapshot);
    }

    static TreeSet<Long> segments(Path folder) throws IOException {
        return offsets(folder, Disk::isSegment);
    }

    private static TreeSet<Long> offsets(Path folder, Predicate<Path> kind) throws IOException {
        TreeSet<Long> offsets = new TreeSet<>();
        for (Path file : files(folder, kind)) {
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
        checkCounted(expected, actual);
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

    /** The agent must count each producer that it forgets. */
    private void checkCounted(Map<Long, Entry> expected, Map<Long, Entry> actual) {
        long missing = histories.takeNewlyForgotten().stream()
                .filter(id -> expected.containsKey(id) && !actual.containsKey(id))
                .count();
        if (missing > countedSince) {
            throw new AssertionError(name + " lacks " + missing + " entries, but counts " + countedSince);
        }
        countedSince = 0;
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
