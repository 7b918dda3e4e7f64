package io.tollgate.kafka.store.map;

import static io.tollgate.kafka.store.block.PackedEntry.FIELDS;
import static io.tollgate.kafka.store.block.PackedEntry.NONE;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Checks this package's assumptions about Kafka on a few sample entries, with the running Kafka's
 * own code. A Kafka version can keep its method signatures and still behave differently.
 *
 * <p>The test builds producer entries, packs and unpacks them, and lets them expire. Then Kafka and
 * the agent read each other's snapshots. All this takes about 30 ms. It briefly needs one small
 * file, which is never in a log directory.
 *
 * <p>The test runs once, before the JIT compiler has warmed up. So it uses loops in place of
 * streams.
 *
 * @param <E> Kafka's class for a producer entry
 */
public final class PackingSelfTest<E> {
    private static final long NOW_MS = 1_800_000_000_000L;
    private static final int EXPIRATION_MS = 1_000_000;

    /** The operations that the test runs with Kafka's own code. */
    public interface Kafka<E> {
        ProducerMap.Codec<E> codec();

        /** Returns the maximum number of batches that Kafka retains in an entry. */
        int batchesKept();

        /** Returns a Kafka entry with this state, built as a log builds it: write by write. */
        E build(PackedEntry state);

        /** Whether two Kafka entries are equal in all fields. Does not rely on the codec. */
        boolean areSame(E one, E other);

        /** Runs Kafka's expiry on these entries, and returns the producer IDs that remain. */
        Set<Long> survivors(List<E> entries, long nowMs, int expirationMs);

        void writeSnapshot(Path file, List<E> entries) throws IOException;

        List<E> readSnapshot(Path file) throws IOException;
    }

    /** Thrown when Kafka does not behave as packing assumes. The message says how it differs. */
    public static final class IncompatibilityException extends Exception {
        private static final long serialVersionUID = 1L;

        IncompatibilityException(String message) {
            super(message);
        }
    }

    private final Kafka<E> kafka;

    /** The sample entries, sorted by producer ID. */
    private final List<PackedEntry> samples;

    public PackingSelfTest(Kafka<E> kafka) {
        this.kafka = kafka;
        long expiredMs = NOW_MS - EXPIRATION_MS;
        int maxBatches = kafka.batchesKept();
        // The samples pair entries 1 ms before their expiry with entries that have just expired.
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

    /**
     * Returns a sample entry. All numbers of a batch differ, so that the test detects swapped
     * fields.
     */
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

    /**
     * Checks that packing and unpacking leave each sample entry unchanged, and that Kafka and the
     * agent agree on which samples have expired.
     */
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
     * Checks that Kafka and the agent can read each other's snapshots, and that Kafka drops the
     * pseudo-entry by which a snapshot links to the agent's file.
     *
     * @param file an empty file, which the check overwrites
     */
    public void checkSnapshots(Path file) throws IncompatibilityException, IOException {
        kafka.writeSnapshot(file, buildAll());
        requireSamples(readAsAgent(file), "Kafka writes other values into its snapshots");

        KafkaSnapshot.write(file, new KafkaSnapshot.Link(1, 2, NOW_MS, true), samples, false);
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
