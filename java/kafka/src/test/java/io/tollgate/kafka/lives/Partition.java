package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Log.Checkpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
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
 * One partition on both twins, and the promises between the two. Records and open transactions are
 * always equal. An entry differs only in a way that the manual names. The stock twin then takes it
 * over, so that each later answer has to be equal again.
 */
final class Partition {
    /**
     * The times of a producer's batches. Those that overflow Kafka's rule count as the end of time.
     */
    private static final class Times {
        long oldestMs = Long.MAX_VALUE;
        long newestMs = Long.MIN_VALUE;
        int batches;
    }

    // Upper bounds of what an entry takes when it is packed.
    private static final int ENTRY_BYTES = 8;
    private static final int BATCH_BYTES = 8;
    private static final int ODD_BATCH_BYTES = 32;

    final String name;
    final Clients clients;
    final Path guardedFolder;
    final Path stockFolder;

    Log guarded;
    Log stock;
    /** What the broker has stored of the log. It may lag behind. */
    Checkpoint checkpoint = new Checkpoint(0, 0);

    private final Map<Long, Times> written = new HashMap<>();
    /**
     * They had written before a loss that the manual names. An older snapshot may show that later.
     */
    private final Set<Long> mayBeLost = new HashSet<>();

    Partition(String name, Clients clients, Disk guardedDisk, Disk stockDisk) throws IOException {
        this.name = name;
        this.clients = clients;
        guardedFolder = Files.createDirectory(guardedDisk.root.resolve(name));
        stockFolder = Files.createDirectory(stockDisk.root.resolve(name));
    }

    void willWrite(List<RawBatch> batches) {
        for (RawBatch batch : batches) {
            Times times = written.computeIfAbsent(batch.producerId(), id -> new Times());
            times.oldestMs = Math.min(times.oldestMs, batch.timeMs());
            times.newestMs =
                    Math.max(times.newestMs, batch.timeMs() < Long.MIN_VALUE / 2 ? Long.MAX_VALUE : batch.timeMs());
            times.batches++;
        }
    }

    boolean hasOpenTransaction() throws Exception {
        return stock.entries().values().stream().anyMatch(entry -> entry.transactionOffset() >= 0);
    }

    /** Kafka's own cleaner fails on a negative time. */
    boolean canBeCompacted() {
        return written.values().stream().allMatch(times -> times.oldestMs >= -1);
    }

    /** At most what the entries that have not expired take when they are packed. */
    long livingBytes(long nowMs) {
        return written.values().stream()
                .filter(times -> times.newestMs > nowMs - Log.EXPIRATION_MS)
                .mapToLong(times -> ENTRY_BYTES
                        + Math.min(times.batches, 5)
                                * (clients.areOdd && times.batches > 1 ? ODD_BATCH_BYTES : BATCH_BYTES))
                .sum();
    }

    /** So that the rest of the life still shows something, new producers take over. */
    void allowLoss() {
        if (mayBeLost.addAll(written.keySet())) {
            clients.renew();
        }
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

    /**
     * @param latestMs the latest time that the clock has ever shown
     * @return how many entries differed
     */
    int compare(long latestMs) throws Exception {
        assertSame("records", records(stockFolder), records(guardedFolder));
        assertSame("snapshots", snapshots(stockFolder), snapshots(guardedFolder));
        assertSame("status", stock.status(), guarded.status());
        int differences = compareEntries(latestMs);
        List<Long> some = clients.someIds();
        assertSame("cleaner's view", stock.cleanersView(some), guarded.cleanersView(some));
        return differences;
    }

    private int compareEntries(long latestMs) throws Exception {
        Map<Long, Entry> expected = stock.entries();
        Map<Long, Entry> actual = guarded.entries();
        assertSame("ProducerIdCount", actual.size(), guarded.producerIdCount());
        if (expected.equals(actual)) {
            return 0;
        }
        Set<Long> ids = new TreeSet<>(expected.keySet());
        ids.addAll(actual.keySet());
        int differences = 0;
        for (long id : ids) {
            if (!Objects.equals(expected.get(id), actual.get(id))) {
                if (!isAllowed(id, expected.get(id), actual.get(id), latestMs)) {
                    assertSame("producer " + id, expected.get(id), actual.get(id));
                }
                stock.set(id, actual.get(id));
                differences++;
            }
        }
        return differences;
    }

    private boolean isAllowed(long id, Entry expected, Entry actual, long latestMs) {
        if (transactionOf(expected) != transactionOf(actual)) {
            return false;
        }
        if (mayBeLost.contains(id)) {
            return true;
        }
        // Kafka's own check for expired entries may come at any time, and then has the same
        // effects.
        if (expected == null || actual == null) {
            return (expected == null ? actual : expected).isExpired(latestMs);
        }
        boolean mayHaveExpired = written.get(id).oldestMs <= latestMs - Log.EXPIRATION_MS;
        return mayHaveExpired && expected.endsLike(actual);
    }

    private static long transactionOf(Entry entry) {
        return entry == null ? -1 : entry.transactionOffset();
    }

    private static Map<String, String> records(Path folder) throws IOException {
        Map<String, String> segments = new TreeMap<>();
        for (Path file : files(folder, Disk::isSegment)) {
            byte[] bytes = Files.readAllBytes(file);
            CRC32C checksum = new CRC32C();
            checksum.update(bytes);
            segments.put(file.getFileName().toString(), bytes.length + " bytes with CRC " + checksum.getValue());
        }
        return segments;
    }

    void assertSame(String what, Object ofStock, Object ofGuarded) {
        if (!Objects.equals(ofStock, ofGuarded)) {
            throw new AssertionError(
                    name + ", " + what + ":\n  without the agent " + ofStock + "\n  with the agent    " + ofGuarded);
        }
    }
}
