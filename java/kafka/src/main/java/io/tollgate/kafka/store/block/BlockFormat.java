package io.tollgate.kafka.store.block;

import static io.tollgate.kafka.store.block.PackedEntry.FIELDS;
import static io.tollgate.kafka.store.block.PackedEntry.LAST_OFFSET;
import static io.tollgate.kafka.store.block.PackedEntry.LAST_SEQUENCE;
import static io.tollgate.kafka.store.block.PackedEntry.NONE;
import static io.tollgate.kafka.store.block.PackedEntry.OFFSET_DELTA;
import static io.tollgate.kafka.store.block.PackedEntry.TIME;

import java.util.ArrayList;
import java.util.List;

/**
 * The encoding of a {@link Block} of producer entries, in the heap and on disk. It is a stored
 * format, which the command-line tool reads too. So a change needs a new version of {@code
 * PackedFile}.
 *
 * <p>Each value is stored as its difference from what the earlier values predict, in as few bytes
 * as possible. The differences wrap around, so any value that a client chose is preserved.
 *
 * <p>A <i>number</i> is an unsigned LEB128 of up to 64 bits. A <i>difference</i> is a signed value
 * in zigzag encoding, stored as a number. All sums wrap around in 64 bits.
 *
 * <p>A block begins with the number of its entries, 1 to 128. Then comes a number for each of the
 * rising producer IDs: the first ID itself, and for each other its distance from the one before.
 * The entries follow in that order.
 *
 * <p>An entry begins with one byte of flags. Its lowest three bits count the batches, and 7 means
 * that a number with the count follows. The other bits say which differences follow. In the table,
 * offset and time are running values that start at 0 in each block. The sequence is a running value
 * too, and starts at -1 in each entry.
 *
 * <pre>
 * difference   present with  if absent  meaning
 * epoch        bit 0x08       0         the producer's epoch
 * coordinator  bit 0x10      -1         the coordinator's epoch
 * for each batch, the oldest first:
 *   delta      bit 0x80       0         the batch's offset delta
 *   gap        bit 0x40       0         sequence += 1 + delta + gap gives its last sequence
 *   step       always                   offset += delta + step gives its last offset
 *   wait       always                   time += wait gives its timestamp
 * own          bit 0x20       0         time + own is the entry's last timestamp
 * </pre>
 */
public final class BlockFormat {
    public static final int MAX_ENTRIES = 128;

    // The flags, an entry's first byte: its number of batches, and which optional fields follow.
    private static final int BATCH_COUNT = 0x07;
    /** The value of the {@link #BATCH_COUNT} bits which means that the real count follows. */
    private static final int MANY_BATCHES = 7;

    private static final int HAS_EPOCH = 0x08;
    private static final int HAS_COORDINATOR = 0x10;
    private static final int HAS_OWN_TIME = 0x20;
    private static final int HAS_SEQUENCES = 0x40;
    private static final int HAS_DELTAS = 0x80;

    private BlockFormat() {}

    /** Returns the bytes of a block with these entries, which must be sorted by producer ID. */
    static byte[] encode(List<PackedEntry> entries) {
        Writer out = Writer.forEntries(entries.size());
        out.unsigned(entries.size());
        long previousId = 0;
        for (PackedEntry entry : entries) {
            out.unsigned(entry.producerId() - previousId);
            previousId = entry.producerId();
        }
        for (PackedEntry entry : entries) {
            out.entry(entry);
        }
        return out.toArray();
    }

    /**
     * Returns the bytes of a block with these entries, which are in the layout of Kafka's snapshot.
     * The result is the same as that of {@link #encode(List)}.
     */
    static byte[] encode(NonTransactionalRows rows) {
        Writer out = Writer.forEntries(rows.count());
        out.unsigned(rows.count());
        for (int row = 0; row < rows.count(); row++) {
            out.unsigned(rows.producerId(row) - (row == 0 ? 0 : rows.producerId(row - 1)));
        }
        for (int row = 0; row < rows.count(); row++) {
            out.row(rows, row);
        }
        return out.toArray();
    }

    /**
     * Returns the bytes of a block that also has this entry, or null if the block has its producer
     * ID already. The block must not be full. The result is the same as that of {@link
     * #encode(List)}, but most bytes are only copied.
     */
    static byte[] insert(byte[] bytes, PackedEntry entry) {
        Reader in = new Reader(bytes, 0);
        int count = in.count();
        int idsAt = in.position();
        // Find the entry's index, the position of the ID that has it now, and the IDs on each side.
        int index = 0;
        int nextIdAt = idsAt;
        long idBefore = 0;
        long nextId = in.unsigned();
        while (index < count && nextId < entry.producerId()) {
            index++;
            nextIdAt = in.position();
            idBefore = nextId;
            nextId += index < count ? in.unsigned() : 0;
        }
        if (nextId == entry.producerId()) {
            return null;
        }

        Writer out = new Writer(bytes.length + Writer.SPARE_BYTES);
        out.unsigned(count + 1);
        out.put(bytes, idsAt, nextIdAt - idsAt);
        out.unsigned(entry.producerId() - idBefore);
        if (index < count) {
            out.unsigned(nextId - entry.producerId());
        }

        int unchangedAt = in.position();
        in.skipNumbers(Math.max(0, count - index - 1));
        for (int i = 0; i < index; i++) {
            in.skipEntry();
        }
        out.put(bytes, unchangedAt, in.position() - unchangedAt);
        out.offset = in.offset;
        out.timeMs = in.timeMs;
        out.entry(entry);
        // The next entries change, until the running values are the same as in the old block.
        while (in.remaining() > 0 && (out.offset != in.offset || out.timeMs != in.timeMs)) {
            out.entry(in.entry(NONE));
        }
        out.put(bytes, in.position(), in.remaining());
        return out.toArray();
    }

    /**
     * Decodes a block into a new list, sorted by producer ID.
     *
     * @throws DamagedException if the bytes are not a valid block
     */
    public static List<PackedEntry> decode(byte[] bytes) {
        Reader in = new Reader(bytes, 0);
        long[] ids = new long[in.count()];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = (i == 0 ? 0 : ids[i - 1]) + in.unsigned();
            if (i > 0 && ids[i] <= ids[i - 1]) {
                throw new DamagedException("the producer IDs of a block do not rise");
            }
        }
        List<PackedEntry> entries = new ArrayList<>(ids.length);
        for (long id : ids) {
            entries.add(in.entry(id));
        }
        if (in.remaining() != 0) {
            throw new DamagedException("a block has bytes after its last entry");
        }
        return entries;
    }

    /**
     * Returns the index of a producer's entry in the block that begins at {@code at}, or -1.
     * Decodes only the IDs.
     */
    public static int indexOf(byte[] bytes, int at, long producerId) {
        Reader in = new Reader(bytes, at);
        int count = in.count();
        long id = 0;
        for (int i = 0; i < count; i++) {
            id += in.unsigned();
            if (id >= producerId) {
                return id == producerId ? i : -1;
            }
        }
        return -1;
    }

    /**
     * Returns one entry of the block that begins at {@code at}. It skips the entries before that
     * one, and creates no object for them.
     *
     * @param index the result of {@link #indexOf} for this producer ID
     */
    public static PackedEntry entryAt(byte[] bytes, int at, int index, long producerId) {
        Reader in = new Reader(bytes, at);
        in.skipNumbers(in.count());
        for (int i = 0; i < index; i++) {
            in.skipEntry();
        }
        return in.entry(producerId);
    }

    /** Returns the last timestamp of each entry in the block that begins at {@code at}. */
    public static long[] lastTimesAt(byte[] bytes, int at) {
        Reader in = new Reader(bytes, at);
        long[] timesMs = new long[in.count()];
        in.skipNumbers(timesMs.length);
        for (int i = 0; i < timesMs.length; i++) {
            timesMs[i] = in.skipEntry();
        }
        return timesMs;
    }

    /** Returns the number of entries in the block that begins at {@code at}. */
    public static int countAt(byte[] bytes, int at) {
        return new Reader(bytes, at).count();
    }

    /** Returns the first producer ID of the block that begins at {@code at}. */
    public static long firstIdAt(byte[] bytes, int at) {
        Reader in = new Reader(bytes, at);
        in.count();
        return in.unsigned();
    }

    private static final class Writer extends NumberWriter {
        /** The bytes that a first entry usually takes at most. */
        static final int SPARE_BYTES = 32;

        // The last offset and timestamp of the previous batch, which may be another entry's.
        private long offset;
        private long timeMs;

        Writer(int expectedBytes) {
            super(expectedBytes);
        }

        static Writer forEntries(int count) {
            return new Writer(SPARE_BYTES + 8 * count);
        }

        void entry(PackedEntry entry) {
            int flags = flagsOf(entry);
            put(flags);
            if ((flags & BATCH_COUNT) == MANY_BATCHES) {
                unsigned(entry.batchCount());
            }
            if ((flags & HAS_EPOCH) != 0) {
                signed(entry.epoch());
            }
            if ((flags & HAS_COORDINATOR) != 0) {
                signed(entry.coordinatorEpoch());
            }
            long[] batches = entry.batches();
            for (int at = 0; at < batches.length; at += FIELDS) {
                long delta = batches[at + OFFSET_DELTA];
                batch(flags, delta, sequenceGap(batches, at), batches[at + LAST_OFFSET], batches[at + TIME]);
            }
            if ((flags & HAS_OWN_TIME) != 0) {
                signed(entry.lastTimeMs() - timeMs);
            }
        }

        void row(NonTransactionalRows rows, int row) {
            short epoch = rows.epoch(row);
            long delta = rows.offsetDelta(row);
            long sequenceGap = rows.lastSequence(row) - delta;
            int flags = 1 | (epoch != 0 ? HAS_EPOCH : 0);
            flags |= (delta != 0 ? HAS_DELTAS : 0) | (sequenceGap != 0 ? HAS_SEQUENCES : 0);
            put(flags);
            if (epoch != 0) {
                signed(epoch);
            }
            batch(flags, delta, sequenceGap, rows.lastOffset(row), rows.timeMs(row));
        }

        private void batch(int flags, long delta, long sequenceGap, long lastOffset, long batchTimeMs) {
            if ((flags & HAS_DELTAS) != 0) {
                signed(delta);
            }
            if ((flags & HAS_SEQUENCES) != 0) {
                signed(sequenceGap);
            }
            signed(lastOffset - offset - delta);
            signed(batchTimeMs - timeMs);
            offset = lastOffset;
            timeMs = batchTimeMs;
        }

        private int flagsOf(PackedEntry entry) {
            int flags = Math.min(entry.batchCount(), MANY_BATCHES);
            flags |= entry.epoch() != 0 ? HAS_EPOCH : 0;
            flags |= entry.coordinatorEpoch() != NONE ? HAS_COORDINATOR : 0;
            flags |= entry.lastTimeMs() != entry.ofLastBatch(TIME, timeMs) ? HAS_OWN_TIME : 0;
            long[] batches = entry.batches();
            for (int at = 0; at < batches.length; at += FIELDS) {
                flags |= batches[at + OFFSET_DELTA] != 0 ? HAS_DELTAS : 0;
                flags |= sequenceGap(batches, at) != 0 ? HAS_SEQUENCES : 0;
            }
            return flags;
        }

        /**
         * Returns the number of sequence numbers that were skipped before the batch at index {@code
         * at}. That is 0 if it continues the previous batch, or is the first and begins at 0.
         */
        private static long sequenceGap(long[] batches, int at) {
            long before = at == 0 ? -1 : batches[at - FIELDS + LAST_SEQUENCE];
            return batches[at + LAST_SEQUENCE] - before - 1 - batches[at + OFFSET_DELTA];
        }
    }

    private static final class Reader extends NumberReader {
        // The last offset and timestamp of the previous batch, which may be another entry's.
        private long offset;
        private long timeMs;

        Reader(byte[] bytes, int position) {
            super(bytes, position);
        }

        int count() {
            return (int) within(unsigned(), 1, MAX_ENTRIES, "number of entries");
        }

        private int batchCount(int flags) {
            int count = flags & BATCH_COUNT;
            // A batch takes at least two bytes.
            return count == MANY_BATCHES ? (int) within(unsigned(), 0, remaining() / 2, "number of batches") : count;
        }

        /** Moves past an entry without creating an object, and returns its last timestamp. */
        long skipEntry() {
            int flags = next();
            int batchCount = batchCount(flags);
            skipIf(flags, HAS_EPOCH);
            skipIf(flags, HAS_COORDINATOR);
            for (int batch = 0; batch < batchCount; batch++) {
                offset += (flags & HAS_DELTAS) != 0 ? signed() : 0;
                skipIf(flags, HAS_SEQUENCES);
                offset += signed();
                timeMs += signed();
            }
            return timeMs + ((flags & HAS_OWN_TIME) != 0 ? signed() : 0);
        }

        private void skipIf(int flags, int flag) {
            if ((flags & flag) != 0) {
                unsigned();
            }
        }

        PackedEntry entry(long producerId) {
            int flags = next();
            int batchCount = batchCount(flags);
            long epoch = (flags & HAS_EPOCH) != 0 ? within(signed(), Short.MIN_VALUE, Short.MAX_VALUE, "epoch") : 0;
            int coordinatorEpoch = (flags & HAS_COORDINATOR) != 0 ? asInt(signed(), "coordinator epoch") : NONE;
            long[] batches = new long[batchCount * FIELDS];
            long sequence = -1;
            for (int at = 0; at < batches.length; at += FIELDS) {
                long delta = (flags & HAS_DELTAS) != 0 ? asInt(signed(), "offset delta") : 0;
                long gap = (flags & HAS_SEQUENCES) != 0 ? signed() : 0;
                sequence = asInt(sequence + 1 + delta + gap, "sequence");
                offset += delta + signed();
                timeMs += signed();
                batches[at + LAST_SEQUENCE] = sequence;
                batches[at + LAST_OFFSET] = offset;
                batches[at + OFFSET_DELTA] = delta;
                batches[at + TIME] = timeMs;
            }
            long lastTimeMs = timeMs + ((flags & HAS_OWN_TIME) != 0 ? signed() : 0);
            return new PackedEntry(producerId, (short) epoch, coordinatorEpoch, lastTimeMs, NONE, batches);
        }

        private static int asInt(long value, String name) {
            return (int) within(value, Integer.MIN_VALUE, Integer.MAX_VALUE, name);
        }

        private static long within(long value, long min, long max, String name) {
            if (value < min || value > max) {
                throw new DamagedException("a block's " + name + " is " + value + ", and not " + min + " to " + max);
            }
            return value;
        }
    }
}
