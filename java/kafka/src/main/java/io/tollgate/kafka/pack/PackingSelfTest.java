package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.PackedEntry.FIELDS;
import static io.tollgate.kafka.pack.PackedEntry.NONE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Tries all that this package assumes about Kafka on a few entries, with Kafka's own code. A Kafka
 * can keep its signatures and still behave differently.
 *
 * <p>It runs once, in a JVM that has compiled nothing yet. So it has loops in place of streams.
 *
 * <p>It builds entries, packs and unpacks them, and lets them expire. Then Kafka and the agent read
 * each other's snapshots. It also finds out how many batches an entry keeps, and the agent counts
 * each entry at that size. All this takes about 30 ms. It needs one small file for a moment, which
 * is never in a log directory.
 *
 * @param <E> Kafka's entry
 */
public final class PackingSelfTest<E> {
    private static final long NOW_MS = 1_800_000_000_000L;
    private static final int EXPIRATION_MS = 1_000_000;

    /** What only Kafka's code can do. */
    public interface Kafka<E> {
        ProducerMap.Codec<E> codec();

        int batchesKept();

        /** Brings an entry into this state as a log does, one write after the other. */
        E build(PackedEntry state);

        /** Compares all their fields, without the codec. */
        boolean areSame(E one, E other);

        /** @return the IDs of the entries that a log keeps at this time */
        Set<Long> survivors(List<E> entries, long nowMs, int expirationMs);

        void writeSnapshot(Path file, List<E> entries) throws IOException;

        List<E> readSnapshot(Path file) throws IOException;
    }

    /** Kafka does not behave as packing assumes. The message says how. */
    public static final class IncompatibilityException extends Exception {
        private static final long serialVersionUID = 1L;

        IncompatibilityException(String message) {
            super(message);
        }
    }

    private final Kafka<E> kafka;

    /** In the order of their IDs. */
    private final List<PackedEntry> samples;

    public PackingSelfTest(Kafka<E> kafka) {
        this.kafka = kafka;
        long expiredMs = NOW_MS - EXPIRATION_MS;
        int maxBatches = kafka.batchesKept();
        // Each kind of producer comes just before and just after its expiry.
        samples = List.of(
                sample(0, 0, NONE, expiredMs + 1, NONE, 1),
                sample(1, 2, NONE, expiredMs, NONE, maxBatches),
                sample(2, 3, 11, expiredMs + 1, NONE, maxBatches),
                sample(3, 4, 12, expiredMs, NONE, 1),
                sample(4, 5, 13, expiredMs + 1, NONE, 0),
                sample(5, 6, 14, expiredMs, NONE, 0),
                sample(6, 7, 15, 1, 1L << 33, 1),
                sample(7, 0, NONE, NONE, NONE, 1),
                sample(Long.MAX_VALUE, Short.MAX_VALUE, Integer.MAX_VALUE, Long.MAX_VALUE, NONE, maxBatches));
    }

    /** No two numbers of a batch are alike, so that swapped fields show. */
    private static PackedEntry sample(
            long producerId, int epoch, int coordinatorEpoch, long timeMs, long transactionOffset, int batchCount) {
        long[] batches = new long[batchCount * FIELDS];
        for (int batch = 0; batch < batchCount; batch++) {
            int at = batch * FIELDS;
            batches[at + PackedEntry.LAST_SEQUENCE] = 100_000 + 20 * batch;
            batches[at + PackedEntry.LAST_OFFSET] = (1L << 34) + 50 * batch;
            batches[at + PackedEntry.OFFSET_DELTA] = 19;
            batches[at + PackedEntry.TIME] = NOW_MS - 2 * EXPIRATION_MS + batch;
        }
        return new PackedEntry(producerId, (short) epoch, coordinatorEpoch, timeMs, transactionOffset, batches);
    }

    /** An entry comes back from a block as Kafka left it, and expires when Kafka would let it. */
    public void checkEntries() throws IncompatibilityException {
        for (PackedEntry sample : samples) {
            E built = kafka.build(sample);
            PackedEntry copy = kafka.codec().toPacked(built);
            require(copy.equals(sample), "an entry holds other values than were written", sample);
            PackedEntry stored =
                    copy.canBePacked() ? new Block(List.of(copy)).entries().get(0) : copy;
            require(kafka.areSame(built, kafka.codec().fromPacked(stored)), "packing changes an entry", sample);
        }
        Set<Long> survivors = kafka.survivors(buildAll(), NOW_MS, EXPIRATION_MS);
        for (PackedEntry sample : samples) {
            boolean hasExpired = !survivors.contains(sample.producerId());
            require(hasExpired == sample.isExpired(NOW_MS, EXPIRATION_MS), "entries expire by another rule", sample);
        }
    }

    /**
     * Kafka and the agent read each other's snapshots.
     *
     * @param file an empty one, which it overwrites
     */
    public void checkSnapshots(Path file) throws IncompatibilityException, IOException {
        kafka.writeSnapshot(file, buildAll());
        requireSamples(readAsAgent(file), "Kafka writes other values into its snapshots");

        KafkaSnapshot.write(file, new KafkaSnapshot.Link(1, 2, NOW_MS), samples, false);
        List<E> read = kafka.readSnapshot(file);
        List<PackedEntry> copies = new ArrayList<>();
        for (E entry : read) {
            PackedEntry copy = kafka.codec().toPacked(entry);
            if (copy.producerId() != NONE) {
                copies.add(copy);
            }
        }
        requireSamples(copies, "Kafka reads other values from its snapshots");
        if (kafka.survivors(read, NOW_MS, EXPIRATION_MS).contains((long) NONE)) {
            throw new IncompatibilityException("Kafka takes a snapshot's link to the agent's file for a producer");
        }
    }

    private List<PackedEntry> readAsAgent(Path file) throws IncompatibilityException, IOException {
        KafkaSnapshot snapshot = KafkaSnapshot.open(file);
        if (snapshot == null) {
            throw new IncompatibilityException("Kafka writes another version of its producer snapshots");
        }
        if (Files.size(file) != KafkaSnapshot.bytesOf(samples.size())) {
            throw new IncompatibilityException("Kafka's producer snapshots have another layout");
        }
        snapshot.check();
        List<PackedEntry> entries = new ArrayList<>();
        snapshot.forEachChunk(chunk -> {
            while (chunk.hasRemaining()) {
                entries.add(KafkaSnapshot.get(chunk));
            }
        });
        return entries;
    }

    private void requireSamples(List<PackedEntry> found, String message) throws IncompatibilityException {
        for (PackedEntry sample : samples) {
            require(found.contains(sample.asInSnapshot()), message, sample);
        }
        if (found.size() != samples.size()) {
            throw new IncompatibilityException(message);
        }
    }

    private List<E> buildAll() {
        List<E> entries = new ArrayList<>();
        for (PackedEntry sample : samples) {
            entries.add(kafka.build(sample));
        }
        return entries;
    }

    private static void require(boolean condition, String message, PackedEntry sample) throws IncompatibilityException {
        if (!condition) {
            throw new IncompatibilityException(
                    message + ", as the sample with producer ID " + sample.producerId() + " shows");
        }
    }
}
