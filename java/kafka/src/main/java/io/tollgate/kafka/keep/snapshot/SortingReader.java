package io.tollgate.kafka.keep.snapshot;

import static io.tollgate.kafka.store.file.KafkaSnapshot.ENTRY_BYTES;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.NonTransactionalRows;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Reads Kafka's producer snapshot roughly in the order of its producer IDs. Kafka writes it in the
 * order of a hash map, and packing the entries in that order would re-encode a {@link Block} for
 * each of them.
 *
 * <p>The reader collects entries in a buffer, where the bytes of one entry are a <i>row</i>, and
 * sorts them there. If they do not all fit, it reads the file several times, each time for one
 * <i>range</i> of IDs. It sorts <i>keys</i>, not rows: each key is a {@code long} with the producer
 * ID in its high bits, and the row's index in its low bits. The sorted entries go to two consumers:
 * {@code blocks} gets those that can be packed at once as a full block, and {@code entries} the
 * others. One thread uses an instance.
 */
final class SortingReader {
    private static final int MIN_ENTRIES = 4_096;
    /** The number of low bits in a sort key that hold the index of its row. */
    private static final int INDEX_BITS = 22;

    private static final int MAX_ENTRIES = 1 << INDEX_BITS;
    /**
     * The fraction of the buffer that one range should fill. The ranges are estimated from a
     * sample, so they need a margin.
     */
    private static final double TARGET_FILL_RATIO = 0.85;

    private static final int SAMPLES_PER_RANGE = 256;
    /** The number of bits that one pass of the radix sort orders. */
    private static final int DIGIT_BITS = 13;

    private static final int ROWS_FETCHED = BlockFormat.MAX_ENTRIES;
    /** The size in bytes of a row in {@link #fetched}, where it is padded to whole 64-bit words. */
    private static final int FETCHED_BYTES = NonTransactionalRows.WORDS * Long.BYTES;

    private final KafkaSnapshot snapshot;
    private final Consumer<Block> blocks;
    private final Consumer<PackedEntry> entries;
    private final byte[] rows;
    /** One block's worth of rows, copied from the buffer in sorted order. */
    private final byte[] fetched = new byte[ROWS_FETCHED * FETCHED_BYTES];

    private final long[] fetchedWords = new long[ROWS_FETCHED * NonTransactionalRows.WORDS];
    /** The producer ID of each row in the buffer, until {@link #flush} turns it into a sort key. */
    private long[] keys;
    /** The scratch array of the radix sort. Each pass fills it, and swaps it with {@link #keys}. */
    private long[] spare;

    private int size;

    SortingReader(KafkaSnapshot snapshot, long bufferBytes, Consumer<Block> blocks, Consumer<PackedEntry> entries) {
        long fitting = Math.max(MIN_ENTRIES, Math.min(MAX_ENTRIES, bufferBytes / (ENTRY_BYTES + 2 * Long.BYTES)));
        int capacity = (int) Math.max(1, Math.min(fitting, snapshot.count()));
        this.snapshot = snapshot;
        this.blocks = blocks;
        this.entries = entries;
        this.rows = new byte[capacity * ENTRY_BYTES];
        this.keys = new long[capacity];
        this.spare = new long[capacity];
    }

    void read() throws IOException {
        long firstId = Long.MIN_VALUE;
        for (long lastId : endsOfRanges()) {
            long from = firstId;
            snapshot.forEachChunk(chunk -> collect(chunk, from, lastId));
            flush();
            firstId = lastId + 1;
        }
    }

    /** Returns the last producer ID of each range, in ascending order. */
    private long[] endsOfRanges() throws IOException {
        if (snapshot.count() <= keys.length) {
            return new long[] {Long.MAX_VALUE};
        }
        long[] ends = new long[(int) Math.ceil(snapshot.count() / (TARGET_FILL_RATIO * keys.length))];
        long[] sample = snapshot.sampleIds(ends.length * SAMPLES_PER_RANGE);
        Arrays.sort(sample);
        Arrays.setAll(ends, i -> i + 1 < ends.length ? sample[(i + 1) * SAMPLES_PER_RANGE] : Long.MAX_VALUE);
        return Arrays.stream(ends).distinct().toArray();
    }

    private void collect(ByteBuffer chunk, long firstId, long lastId) {
        byte[] bytes = chunk.array();
        int end = chunk.limit();
        for (int at = 0; at < end; at += ENTRY_BYTES) {
            long producerId = (long) intAt(bytes, at) << 32 | intAt(bytes, at + 4) & 0xffff_ffffL;
            if (producerId >= firstId && producerId <= lastId) {
                if (size == keys.length) {
                    flush();
                }
                System.arraycopy(bytes, at, rows, size * ENTRY_BYTES, ENTRY_BYTES);
                keys[size++] = producerId;
            }
        }
    }

    /** Returns the big-endian int at this index. At startup, a ByteBuffer would be slower. */
    private static int intAt(byte[] bytes, int at) {
        return bytes[at] << 24 | (bytes[at + 1] & 0xff) << 16 | (bytes[at + 2] & 0xff) << 8 | bytes[at + 3] & 0xff;
    }

    /**
     * Sorts the rows in the buffer, hands them to the two consumers in that order, and empties the
     * buffer. If the producer IDs are too far apart to fit into a key, their lowest bits are
     * ignored, so the order is only rough.
     */
    private void flush() {
        long lowest = Long.MAX_VALUE;
        long highest = Long.MIN_VALUE;
        for (int row = 0; row < size; row++) {
            lowest = Math.min(lowest, keys[row]);
            highest = Math.max(highest, keys[row]);
        }
        int droppedBits = Math.max(0, INDEX_BITS + 1 - Long.numberOfLeadingZeros(highest - lowest));
        for (int row = 0; row < size; row++) {
            keys[row] = ((keys[row] - lowest) >>> droppedBits) << INDEX_BITS | row;
        }
        sortKeys(Long.SIZE - Long.numberOfLeadingZeros((highest - lowest) >>> droppedBits));
        for (int from = 0; from < size; from += ROWS_FETCHED) {
            emit(from, Math.min(size, from + ROWS_FETCHED));
        }
        size = 0;
    }

    /**
     * Hands the rows of the sorted keys {@code from} to {@code to}, exclusive, to a consumer. If
     * they fill a block, are all non-transactional and have ascending IDs, {@code blocks} gets them
     * as one block. Otherwise {@code entries} gets them one by one.
     */
    private void emit(int from, int to) {
        // Copy first. Each read misses the CPU cache, and in such a short loop the misses overlap.
        for (int i = from; i < to; i++) {
            int row = (int) keys[i] & (MAX_ENTRIES - 1);
            System.arraycopy(rows, row * ENTRY_BYTES, fetched, (i - from) * FETCHED_BYTES, ENTRY_BYTES);
        }
        ByteBuffer buffer = ByteBuffer.wrap(fetched);
        buffer.asLongBuffer().get(fetchedWords);
        NonTransactionalRows nonTransactional =
                to - from == ROWS_FETCHED ? NonTransactionalRows.of(fetchedWords, ROWS_FETCHED) : null;
        if (nonTransactional != null) {
            blocks.accept(new Block(nonTransactional));
            return;
        }
        for (int i = from; i < to; i++) {
            entries.accept(KafkaSnapshot.get(buffer.position((i - from) * FETCHED_BYTES)));
        }
    }

    /**
     * Sorts the keys by their {@code idBits} bits of producer ID, with a radix sort. At startup,
     * {@code Arrays.sort} takes five times as long.
     */
    private void sortKeys(int idBits) {
        for (int bit = 0; bit < idBits; bit += DIGIT_BITS) {
            sortByDigit(INDEX_BITS + bit);
        }
    }

    private void sortByDigit(int shift) {
        int mask = (1 << DIGIT_BITS) - 1;
        int[] starts = new int[mask + 2];
        for (int i = 0; i < size; i++) {
            starts[((int) (keys[i] >>> shift) & mask) + 1]++;
        }
        for (int digit = 1; digit <= mask; digit++) {
            starts[digit] += starts[digit - 1];
        }
        long[] sorted = spare;
        for (int i = 0; i < size; i++) {
            sorted[starts[(int) (keys[i] >>> shift) & mask]++] = keys[i];
        }
        spare = keys;
        keys = sorted;
    }
}
