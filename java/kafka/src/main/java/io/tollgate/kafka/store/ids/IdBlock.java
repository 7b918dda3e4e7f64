package io.tollgate.kafka.store.ids;

import io.tollgate.kafka.store.block.NumberReader;
import io.tollgate.kafka.store.block.NumberWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Packed transactional IDs with neighbouring names, sorted by {@link IdRow#key}. It is not
 * thread-safe. A change that fails, as for lack of memory, has changed nothing.
 *
 * <p>A row's values are differences from the block's <i>base</i>, and not from the row before. So a
 * search skips them, and a change rewrites only its own row and the next row's key.
 *
 * <pre>
 * number       how many bytes the key shares with the key before
 * number       the length of the rest of the key, which follows
 * byte         the length of the rest of the row
 * number       a bit for each value that differs from the base
 * differences  one for each of those bits
 * </pre>
 */
final class IdBlock {
    private static final int MAX_ROWS = 128;
    /** The size above which a block splits early, so that long names make no huge array. */
    private static final int MAX_BYTES = 128 << 10;
    /** The fewest rows that split. A split copies up to one name, which must not add much. */
    private static final int MIN_ROWS_TO_SPLIT = 8;
    /** The bytes of this object, its two arrays' headers, and its entry and key in a TreeMap. */
    private static final int OVERHEAD_BYTES = 48 + 2 * 20 + 48 + 20;
    /** The usual size of a row's values and headers, in bytes. */
    private static final int ROW_BYTES = 64;

    /**
     * The place of a key.
     *
     * @param at where its row begins, or would begin
     * @param shared how many bytes the key shares with the key before that place
     */
    private record Place(int at, int shared, boolean isFound) {}

    private final long[] base;
    private byte[] bytes;
    private int length;
    private int rows;
    /** A time at or before the last update of each row. */
    private long oldestMs = Long.MAX_VALUE;
    /** Whether a {@link #snapshot} reads {@link #bytes}, so that a change must copy them first. */
    private boolean isShared;

    private IdBlock(long[] base) {
        this.base = base;
    }

    /** Encodes these rows, which must be sorted. */
    IdBlock(List<IdRow> sorted) {
        this(sorted.get(0).values());
        NumberWriter out = new NumberWriter(sorted.size() * ROW_BYTES);
        byte[] before = {};
        for (IdRow row : sorted) {
            writeKey(out, row.key(), Arrays.mismatch(before, row.key()));
            writeValues(out, row.values());
            oldestMs = Math.min(oldestMs, row.values()[IdForm.UPDATED_MS]);
            before = row.key();
        }
        bytes = out.toArray();
        length = bytes.length;
        rows = sorted.size();
    }

    /** Returns the values of this key, or null. */
    long[] get(byte[] key) {
        Place place = find(key);
        if (!place.isFound) {
            return null;
        }
        NumberReader in = new NumberReader(bytes, place.at);
        skipKey(in);
        return readValues(in);
    }

    /** Adds, replaces or, with null, removes the row of this key. Returns whether it had one. */
    boolean set(byte[] key, long[] values) {
        Place place = find(key);
        if (!place.isFound && values == null) {
            return false;
        }
        NumberWriter out = new NumberWriter(key.length - place.shared + ROW_BYTES);
        if (values != null) {
            writeKey(out, key, place.shared);
            writeValues(out, values);
        }
        NumberReader in = new NumberReader(bytes, place.at);
        if (place.isFound) {
            skipKey(in);
            in.skip(in.next());
        }
        if (in.position() < length) {
            // What the next key shares with the key before it, it also shares with this key.
            byte[] next = readKey(in, key);
            int shared = Arrays.mismatch(key, next);
            writeKey(out, next, values != null ? shared : Math.min(shared, place.shared));
        }
        replace(place.at, in.position(), out);
        rows += (values != null ? 1 : 0) - (place.isFound ? 1 : 0);
        if (values != null) {
            oldestMs = Math.min(oldestMs, values[IdForm.UPDATED_MS]);
        }
        return place.isFound;
    }

    private Place find(byte[] key) {
        NumberReader in = new NumberReader(bytes, 0);
        int matched = 0;
        while (in.position() < length) {
            int at = in.position();
            int shared = (int) in.unsigned();
            int rest = (int) in.unsigned();
            // The row before is smaller than the key, and differs from it at index `matched`. A row
            // that leaves it earlier is larger than the key, and one that leaves it later is smaller.
            if (shared < matched) {
                return new Place(at, matched, false);
            }
            if (shared == matched) {
                int from = in.position();
                int same = Arrays.mismatch(bytes, from, from + rest, key, matched, key.length);
                if (same < 0 || Byte.compareUnsigned(bytes[from + same], key[matched + same]) > 0) {
                    return new Place(at, matched, same < 0);
                }
                matched += same;
            }
            in.skip(rest);
            in.skip(in.next());
        }
        return new Place(length, matched, false);
    }

    /** Replaces a range of the bytes. The array stays between the used size and 1.25 times that. */
    private void replace(int from, int to, NumberWriter with) {
        int newLength = length - (to - from) + with.length();
        byte[] target = bytes;
        if (isShared || newLength > bytes.length || newLength + newLength / 4 < bytes.length) {
            target = new byte[newLength + newLength / 8];
            System.arraycopy(bytes, 0, target, 0, from);
        }
        System.arraycopy(bytes, to, target, from + with.length(), length - to);
        System.arraycopy(with.buffer(), 0, target, from, with.length());
        bytes = target;
        length = newLength;
        isShared = false;
    }

    List<IdRow> rows() {
        List<IdRow> all = new ArrayList<>(rows);
        NumberReader in = new NumberReader(bytes, 0);
        byte[] key = {};
        while (in.position() < length) {
            key = readKey(in, key);
            all.add(new IdRow(key, readValues(in)));
        }
        return all;
    }

    /** Returns the names of the IDs that were last updated at or before this time. */
    List<String> namesUpdatedBy(long timeMs) {
        if (oldestMs > timeMs) {
            return List.of();
        }
        List<String> names = new ArrayList<>();
        long oldest = Long.MAX_VALUE;
        for (IdRow row : rows()) {
            long updatedMs = row.values()[IdForm.UPDATED_MS];
            oldest = Math.min(oldest, updatedMs);
            if (updatedMs <= timeMs) {
                names.add(row.name());
            }
        }
        oldestMs = oldest;
        return names;
    }

    /** Returns a block with today's rows, which any thread may read while this block changes. */
    IdBlock snapshot() {
        IdBlock copy = new IdBlock(base);
        copy.bytes = bytes;
        copy.length = length;
        copy.rows = rows;
        isShared = true;
        return copy;
    }

    boolean isEmpty() {
        return rows == 0;
    }

    boolean isFull() {
        return rows >= MAX_ROWS || rows >= MIN_ROWS_TO_SPLIT && length > MAX_BYTES;
    }

    long heapBytes() {
        return OVERHEAD_BYTES + (long) Long.BYTES * base.length + bytes.length;
    }

    private static void writeKey(NumberWriter out, byte[] key, int shared) {
        out.unsigned(shared);
        out.unsigned(key.length - shared);
        out.put(key, shared, key.length - shared);
    }

    private byte[] readKey(NumberReader in, byte[] before) {
        int shared = (int) in.unsigned();
        int rest = (int) in.unsigned();
        byte[] key = Arrays.copyOf(before, shared + rest);
        System.arraycopy(bytes, in.position(), key, shared, rest);
        in.skip(rest);
        return key;
    }

    private static void skipKey(NumberReader in) {
        in.unsigned();
        in.skip((int) in.unsigned());
    }

    private void writeValues(NumberWriter out, long[] values) {
        int differing = 0;
        for (int i = 0; i < values.length; i++) {
            differing |= values[i] != base[i] ? 1 << i : 0;
        }
        int lengthAt = out.length();
        out.put(0);
        out.unsigned(differing);
        for (int i = 0; i < values.length; i++) {
            if (values[i] != base[i]) {
                out.signed(values[i] - base[i]);
            }
        }
        out.buffer()[lengthAt] = (byte) (out.length() - lengthAt - 1);
    }

    private long[] readValues(NumberReader in) {
        in.skip(1);
        long[] values = base.clone();
        for (long differing = in.unsigned(); differing != 0; differing &= differing - 1) {
            values[Long.numberOfTrailingZeros(differing)] += in.signed();
        }
        return values;
    }
}
