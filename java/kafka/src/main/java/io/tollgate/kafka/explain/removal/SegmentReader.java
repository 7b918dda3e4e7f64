package io.tollgate.kafka.explain.removal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads the headers of a segment's batches, and its offset index, while Kafka may append to it. */
final class SegmentReader implements Closeable {
    /** The bytes of a batch's base offset and length, which that length leaves out. */
    private static final int PREFIX_BYTES = 12;

    private static final int HEADER_BYTES = 61;
    /** The length of the smallest message of the formats before producer IDs. */
    private static final int MIN_LENGTH = 14;

    private static final int BUFFER_BYTES = 8 << 10;
    private static final int INDEX_ENTRY_BYTES = 8;

    private static final int LENGTH_AT = 8;
    private static final int MAGIC_AT = 16;
    private static final int LAST_OFFSET_DELTA_AT = 23;
    private static final int PRODUCER_ID_AT = 43;
    private static final int EPOCH_AT = 51;
    private static final int SEQUENCE_AT = 53;

    /**
     * One batch's header.
     *
     * @param bytes the size of the whole batch
     * @param producerId -1 if it has none
     * @param sequence that of its first record, or -1 for a transaction marker
     */
    record Header(long bytes, long baseOffset, long nextOffset, long producerId, int epoch, int sequence) {}

    private final Path path;
    private final FileChannel file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
    /** The position in the file at which the buffer begins. */
    private long buffered;

    SegmentReader(Path path) throws IOException {
        this.path = path;
        this.file = FileChannel.open(path);
    }

    /** Returns the header at a batch's position, or null if Kafka has not written it yet. */
    Header at(long position) throws IOException {
        if (position < buffered || position + HEADER_BYTES > buffered + buffer.limit()) {
            buffered = position;
            read(file, buffer, position);
        }
        int at = (int) (position - buffered);
        // With log.preallocate, zeros follow the last batch.
        int length = buffer.limit() - at < HEADER_BYTES ? 0 : buffer.getInt(at + LENGTH_AT);
        if (length == 0) {
            return null;
        }
        if (length < MIN_LENGTH) {
            throw new IOException(path + " has no batch at position " + position);
        }
        long bytes = PREFIX_BYTES + (long) length;
        long offset = buffer.getLong(at);
        if (buffer.get(at + MAGIC_AT) < 2) {
            return new Header(bytes, offset, offset + 1, -1, -1, -1);
        }
        return new Header(
                bytes,
                offset,
                offset + buffer.getInt(at + LAST_OFFSET_DELTA_AT) + 1,
                buffer.getLong(at + PRODUCER_ID_AT),
                buffer.getShort(at + EPOCH_AT),
                buffer.getInt(at + SEQUENCE_AT));
    }

    /** Returns the last position of a batch up to this one that the index has, or 0. */
    long indexedUpTo(long position) throws IOException {
        String name = path.getFileName().toString().replace(".log", ".index");
        try (FileChannel index = FileChannel.open(path.resolveSibling(name))) {
            ByteBuffer entry = ByteBuffer.allocate(INDEX_ENTRY_BYTES);
            long found = 0;
            long low = 0;
            long high = index.size() / INDEX_ENTRY_BYTES;
            while (low < high) {
                long middle = (low + high) / 2;
                read(index, entry, middle * INDEX_ENTRY_BYTES);
                // The index of the active segment ends in zeros.
                int indexed = entry.limit() < INDEX_ENTRY_BYTES ? 0 : entry.getInt(Integer.BYTES);
                if (indexed > 0 && indexed <= position) {
                    found = indexed;
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return found;
        } catch (NoSuchFileException notWrittenYet) {
            return 0;
        }
    }

    /** Fills the buffer from a position, as far as the file goes. */
    private static void read(FileChannel from, ByteBuffer into, long position) throws IOException {
        into.clear();
        int bytes = 0;
        while (bytes >= 0 && into.hasRemaining()) {
            bytes = from.read(into, position + into.position());
        }
        into.flip();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
