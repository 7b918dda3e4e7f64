package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.KafkaSnapshot.ENTRY_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Reads a snapshot roughly in the order of its producer IDs. Kafka writes it in the order of a hash
 * map, in which each entry would change another block. If the entries do not fit into the buffer,
 * this reads the file several times, each time for one range of IDs.
 */
final class SortingReader {
    private static final int LEAST_ENTRIES = 4_096;
    private static final int INDEX_BITS = 22;
    private static final int MOST_ENTRIES = 1 << INDEX_BITS;
    /** The ranges come from a sample, so they are planned to fill only this share of the buffer. */
    private static final double PLANNED_SHARE = 0.85;

    private static final int SAMPLES_FOR_RANGE = 256;

    private final KafkaSnapshot snapshot;
    private final Consumer<PackedEntry> entries;
    private final byte[] rows;
    /** The producer ID of each row, and then its key for the sort. */
    private final long[] keys;

    private int size;

    SortingReader(KafkaSnapshot snapshot, long bufferBytes, Consumer<PackedEntry> entries) {
        long fitting = Math.max(LEAST_ENTRIES, Math.min(MOST_ENTRIES, bufferBytes / (ENTRY_BYTES + Long.BYTES)));
        int capacity = (int) Math.max(1, Math.min(fitting, snapshot.count()));
        this.snapshot = snapshot;
        this.entries = entries;
        this.rows = new byte[capacity * ENTRY_BYTES];
        this.keys = new long[capacity];
    }

    void read() throws IOException {
        long firstId = Long.MIN_VALUE;
        for (long lastId : endsOfRanges()) {
            long from = firstId;
            snapshot.forEachPart(part -> collect(part, from, lastId));
            flush();
            firstId = lastId + 1;
        }
    }

    /** The last ID of each range, rising. */
    private long[] endsOfRanges() throws IOException {
        if (snapshot.count() <= keys.length) {
            return new long[] {Long.MAX_VALUE};
        }
        long[] ends = new long[(int) Math.ceil(snapshot.count() / (PLANNED_SHARE * keys.length))];
        long[] sample = snapshot.sampleIds(ends.length * SAMPLES_FOR_RANGE);
        Arrays.sort(sample);
        Arrays.setAll(ends, i -> i + 1 < ends.length ? sample[(i + 1) * SAMPLES_FOR_RANGE] : Long.MAX_VALUE);
        return Arrays.stream(ends).distinct().toArray();
    }

    private void collect(ByteBuffer part, long firstId, long lastId) {
        for (int at = 0; at < part.limit(); at += ENTRY_BYTES) {
            long producerId = part.getLong(at);
            if (producerId >= firstId && producerId <= lastId) {
                if (size == keys.length) {
                    flush();
                }
                System.arraycopy(part.array(), at, rows, size * ENTRY_BYTES, ENTRY_BYTES);
                keys[size++] = producerId;
            }
        }
    }

    /** Sorts plain numbers: the high bits of each ID's distance from the lowest, and its row. */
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
        Arrays.sort(keys, 0, size);
        ByteBuffer buffer = ByteBuffer.wrap(rows);
        for (int i = 0; i < size; i++) {
            int row = (int) keys[i] & (MOST_ENTRIES - 1);
            entries.accept(KafkaSnapshot.get(buffer.position(row * ENTRY_BYTES)));
        }
        size = 0;
    }
}
