package io.tollgate.it.client;

import io.tollgate.it.broker.BrokerProcess;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Replaces the log of a partition while its broker is stopped. That is far quicker than a flood.
 * Each batch has one record. The producer {@link #idAt idAt(n)} has its only batch at offset n.
 */
public final class PartitionFiles implements AutoCloseable {
    private static final long FIRST_ID = 1_000_000_000;
    private static final short EPOCH = 0;
    private static final int LEADER_EPOCH = 0;
    private static final short SNAPSHOT_VERSION = 1;
    private static final int CHECKSUM_AT = 2;
    private static final int HALF_DAY_MS = 12 * 3_600_000;

    private final Path directory;
    private final long timeMs = System.currentTimeMillis();
    private final SimpleRecord record = new SimpleRecord(timeMs, null, new byte[1]);
    private OutputStream segment;
    private long endOffset;

    /** Empties the partition. */
    public PartitionFiles(BrokerProcess broker, String topic, int partition) throws IOException {
        this(broker.data().resolve(topic + "-" + partition));
    }

    /** Empties the partition that has this folder. */
    public PartitionFiles(Path directory) throws IOException {
        this.directory = directory;
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file :
                    files.filter(one -> !one.endsWith("partition.metadata")).toList()) {
                Files.delete(file);
            }
        }
        openSegment();
    }

    public static long idAt(long offset) {
        return FIRST_ID + offset;
    }

    public long endOffset() {
        return endOffset;
    }

    /** Appends the first batches of so many producers. */
    public void addProducers(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            append(MemoryRecords.withIdempotentRecords(
                    endOffset, Compression.NONE, idAt(endOffset), EPOCH, 0, LEADER_EPOCH, record));
        }
    }

    /**
     * The same, but the log keeps only the last batch, as after a compaction. A snapshot has all.
     */
    public void addCompactedProducers(int count) throws IOException {
        endOffset += count - 1;
        addProducers(1);
    }

    /** @return the batch's offset */
    public long addTransactional(long producerId, int sequence) throws IOException {
        return append(MemoryRecords.withTransactionalRecords(
                endOffset, Compression.NONE, producerId, EPOCH, sequence, LEADER_EPOCH, record));
    }

    public void commit(long producerId) throws IOException {
        append(MemoryRecords.withEndTransactionMarker(
                endOffset,
                timeMs,
                LEADER_EPOCH,
                producerId,
                EPOCH,
                new EndTransactionMarker(ControlRecordType.COMMIT, 0)));
    }

    private long append(MemoryRecords batch) throws IOException {
        ByteBuffer bytes = batch.buffer();
        segment.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
        return endOffset++;
    }

    /** Begins a new segment. */
    public void roll() throws IOException {
        segment.close();
        openSegment();
    }

    /** An empty index is valid. Without one, Kafka would recover the segment. */
    private void openSegment() throws IOException {
        Files.createFile(file(".index"));
        Files.createFile(file(".timeindex"));
        segment = new BufferedOutputStream(Files.newOutputStream(file(".log")));
    }

    /**
     * Writes the snapshot of a log without transactions. Like Kafka's, its order is not that of
     * age.
     */
    public Path snapshot() throws IOException {
        // The factor is a prime, so each offset comes once.
        return snapshot(endOffset, i -> entry(i * Integer.MAX_VALUE % endOffset));
    }

    /**
     * Begins a new segment after a large gap, as a compaction leaves it. Its snapshot has the
     * producers so far, and this many others. Those have random fields, so they pack badly.
     */
    public void rollAfterBulkyProducers(int count) throws IOException {
        long ordinary = endOffset;
        endOffset += Integer.MAX_VALUE;
        SplittableRandom random = new SplittableRandom(1);
        snapshot(ordinary + count, i -> i < ordinary ? entry(i) : bulkyEntry(i, random));
        roll();
    }

    private Path snapshot(long entries, LongFunction<byte[]> entry) throws IOException {
        Path file = file(".snapshot");
        CRC32C checksum = new CRC32C();
        try (OutputStream plain = Files.newOutputStream(file);
                DataOutputStream checked =
                        new DataOutputStream(new BufferedOutputStream(new CheckedOutputStream(plain, checksum)))) {
            plain.write(ByteBuffer.allocate(CHECKSUM_AT + Integer.BYTES)
                    .putShort(SNAPSHOT_VERSION)
                    .array());
            checked.writeInt(Math.toIntExact(entries));
            for (long i = 0; i < entries; i++) {
                checked.write(entry.apply(i));
            }
        }
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(CHECKSUM_AT);
            open.writeInt((int) checksum.getValue());
        }
        return file;
    }

    private byte[] entry(long offset) {
        return entry(idAt(offset), EPOCH, 0, offset, 0, timeMs);
    }

    private byte[] bulkyEntry(long number, SplittableRandom random) {
        int half = Integer.MAX_VALUE / 2;
        return entry(
                (number << 40) + random.nextLong(1L << 40),
                (short) random.nextInt(Short.MAX_VALUE),
                half + random.nextInt(half),
                half + random.nextInt(half),
                random.nextInt(half),
                timeMs - random.nextInt(HALF_DAY_MS));
    }

    private static byte[] entry(long id, short epoch, int lastSequence, long offset, int offsetDelta, long timeMs) {
        int coordinatorEpoch = -1;
        long transactionOffset = -1;
        return ByteBuffer.allocate(46)
                .putLong(id)
                .putShort(epoch)
                .putInt(lastSequence)
                .putLong(offset)
                .putInt(offsetDelta)
                .putLong(timeMs)
                .putInt(coordinatorEpoch)
                .putLong(transactionOffset)
                .array();
    }

    private Path file(String suffix) {
        return directory.resolve(String.format(Locale.ROOT, "%020d%s", endOffset, suffix));
    }

    @Override
    public void close() throws IOException {
        segment.close();
    }
}
