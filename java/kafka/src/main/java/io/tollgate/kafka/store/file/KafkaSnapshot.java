package io.tollgate.kafka.store.file;

import static io.tollgate.kafka.store.block.PackedEntry.NONE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Reads and writes a producer snapshot in Kafka's own format. Unlike Kafka's reader and writer,
 * this class never holds the whole file in the heap.
 *
 * <p>The agent keeps snapshots small enough for a broker without the agent. It puts any further
 * entries in a <i>packed file</i> ({@link PackedFile}). The snapshot's first entry is then a
 * <i>link</i> to that file.
 *
 * @param count the number of entries in the snapshot, including the link
 * @param link the link, or null if the snapshot has all entries of its log
 */
public record KafkaSnapshot(Path path, int count, Link link) {
    // The file: a version, a checksum of the rest, the number of entries, and the entries.
    private static final short VERSION = 1;
    private static final int CHECKSUM_AT = 2;
    private static final int COUNT_AT = 6;
    private static final int ENTRIES_AT = 10;
    public static final int ENTRY_BYTES = 46;
    private static final int ENTRIES_IN_BUFFER = FileParts.BUFFER_BYTES / ENTRY_BYTES;

    /**
     * The link from a snapshot to the {@link PackedFile} with its further entries. It is stored as
     * an entry with the producer ID -1, which no producer has, and the timestamp 0. So Kafka drops
     * it as expired.
     *
     * @param number the random number that identifies the packed file; see {@link FileId}
     * @param entries the number of entries that are only in the packed file
     * @param newestMs an upper bound on the timestamps in the packed file, or {@link
     *     PackedEntry#NONE} if that file has format version 1
     * @param isComplete whether the packed file also has the snapshot's own entries, except those
     *     with an open transaction
     */
    public record Link(int number, int entries, long newestMs, boolean isComplete) {
        /** The version of a link to a complete file. Any other link has -1 in that place. */
        private static final short COMPLETE = 2;

        private static final int VERSION_IN_ENTRY = 8;
        private static final int NUMBER_IN_ENTRY = 10;
        private static final int NEWEST_IN_ENTRY = 14;
        private static final int ENTRIES_IN_ENTRY = 22;

        /** Whether the packed file may have an entry that has not expired. */
        public boolean mayHaveUnexpired(long nowMs, long expirationMs) {
            return newestMs < 0 || newestMs > nowMs - expirationMs;
        }

        private PackedEntry asEntry() {
            short version = isComplete ? COMPLETE : NONE;
            return new PackedEntry(NONE, version, NONE, 0, NONE, new long[] {number, newestMs, entries, 0});
        }

        /**
         * Decodes the bytes of one entry as a link. Returns null if they are a producer's entry.
         */
        private static Link of(ByteBuffer entry) {
            if (entry.getLong(0) != NONE) {
                return null;
            }
            return new Link(
                    entry.getInt(NUMBER_IN_ENTRY),
                    entry.getInt(ENTRIES_IN_ENTRY),
                    entry.getLong(NEWEST_IN_ENTRY),
                    entry.getShort(VERSION_IN_ENTRY) == COMPLETE);
        }
    }

    /** Returns the size in bytes of a snapshot with this number of entries. */
    public static long bytesOf(long entries) {
        return ENTRIES_AT + entries * ENTRY_BYTES;
    }

    /**
     * Reads a snapshot's header and link. Returns null if the file is too short for a header or has
     * an unknown version, so that Kafka has to deal with it.
     */
    public static KafkaSnapshot open(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            if (file.size() < ENTRIES_AT) {
                return null;
            }
            ByteBuffer header = FileParts.read(file, 0, ENTRIES_AT);
            if (header.getShort() != VERSION) {
                return null;
            }
            boolean hasEntry = file.size() >= ENTRIES_AT + ENTRY_BYTES;
            Link link = hasEntry ? Link.of(FileParts.read(file, ENTRIES_AT, ENTRY_BYTES)) : null;
            return new KafkaSnapshot(path, header.getInt(COUNT_AT), link);
        }
    }

    /**
     * Checks the snapshot's size and checksum.
     *
     * @throws DamagedException if Kafka would call the file corrupt
     */
    public void check() throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            long size = file.size();
            if (count < 0 || bytesOf(count) > size) {
                throw new DamagedException(size + " bytes cannot have " + count + " entries");
            }
            int stored = FileParts.read(file, CHECKSUM_AT, Integer.BYTES).getInt();
            if (stored != FileParts.checksum(file, COUNT_AT, size)) {
                throw new DamagedException("its CRC is wrong");
            }
        }
    }

    /**
     * Passes the bytes of all entries except the link to the consumer, in chunks of whole entries.
     * All chunks reuse one buffer.
     */
    public void forEachChunk(Consumer<ByteBuffer> chunks) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(ENTRIES_IN_BUFFER * ENTRY_BYTES);
        try (FileChannel file = FileChannel.open(path)) {
            for (long next = link == null ? 0 : 1; next < count; next += ENTRIES_IN_BUFFER) {
                buffer.clear().limit((int) Math.min(ENTRIES_IN_BUFFER, count - next) * ENTRY_BYTES);
                chunks.accept(FileParts.fill(buffer, file, ENTRIES_AT + next * ENTRY_BYTES));
            }
        }
    }

    /** Returns the producer IDs of {@code size} entries, spread evenly over the file. */
    public long[] sampleIds(int size) throws IOException {
        long[] ids = new long[size];
        try (FileChannel file = FileChannel.open(path)) {
            for (int i = 0; i < size; i++) {
                long entry = (long) count * i / size;
                ids[i] = FileParts.read(file, ENTRIES_AT + entry * ENTRY_BYTES, Long.BYTES)
                        .getLong();
            }
        }
        return ids;
    }

    /** Reads the entry at the buffer's position, and moves the position past it. */
    public static PackedEntry get(ByteBuffer buffer) {
        long producerId = buffer.getLong();
        short epoch = buffer.getShort();
        int lastSequence = buffer.getInt();
        long lastOffset = buffer.getLong();
        int offsetDelta = buffer.getInt();
        long timeMs = buffer.getLong();
        int coordinatorEpoch = buffer.getInt();
        long transactionOffset = Math.max(NONE, buffer.getLong());
        long[] batches = lastOffset < 0 ? new long[0] : new long[] {lastSequence, lastOffset, offsetDelta, timeMs};
        return new PackedEntry(producerId, epoch, coordinatorEpoch, timeMs, transactionOffset, batches);
    }

    /**
     * Writes a snapshot with these entries, and overwrites any file at the path.
     *
     * @param link the link to the packed file, or null if these are all entries of the log
     * @param sync whether to force the file to the disk
     */
    public static void write(Path path, Link link, Collection<PackedEntry> entries, boolean sync) throws IOException {
        try (FileChannel file = FileChannel.open(path, CREATE, WRITE, TRUNCATE_EXISTING)) {
            file.position(COUNT_AT);
            CRC32C checksum = new CRC32C();
            ByteBuffer buffer = ByteBuffer.allocate(FileParts.BUFFER_BYTES);
            buffer.putInt(entries.size() + (link == null ? 0 : 1));
            if (link != null) {
                put(link.asEntry(), buffer);
            }
            for (PackedEntry entry : entries) {
                if (buffer.remaining() < ENTRY_BYTES) {
                    flush(buffer, checksum, file);
                }
                put(entry, buffer);
            }
            flush(buffer, checksum, file);
            FileParts.write(
                    buffer.putShort(VERSION).putInt((int) checksum.getValue()).flip(), file, 0);
            if (sync) {
                file.force(true);
            }
        }
    }

    private static void put(PackedEntry entry, ByteBuffer buffer) {
        buffer.putLong(entry.producerId());
        buffer.putShort(entry.epoch());
        buffer.putInt((int) entry.ofLastBatch(PackedEntry.LAST_SEQUENCE, NONE));
        buffer.putLong(entry.lastOffset());
        buffer.putInt((int) entry.ofLastBatch(PackedEntry.OFFSET_DELTA, 0));
        buffer.putLong(entry.lastTimeMs());
        buffer.putInt(entry.coordinatorEpoch());
        buffer.putLong(entry.transactionOffset());
    }

    private static void flush(ByteBuffer buffer, CRC32C checksum, FileChannel file) throws IOException {
        checksum.update(buffer.array(), 0, buffer.position());
        buffer.flip();
        while (buffer.hasRemaining()) {
            file.write(buffer);
        }
        buffer.clear();
    }
}
