package io.tollgate.kafka.store.run;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.Bounds;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * About {@value #TARGET_BYTES} bytes of a {@link Run}'s file: neighbouring blocks, each after its
 * length. The heap has only their position, checksum and bounds, so each use of an entry reads
 * them.
 *
 * <p>The file never changes. An entry is <i>live</i> unless a bit here marks it as removed, or it
 * has expired. An extent is immutable too: a change returns a new one.
 */
final class Extent extends Chunk {
    static final int TARGET_BYTES = 8_192;

    /** The bytes of heap for this object and its slot in a list, without compressed pointers. */
    static final int HEAP_BYTES = 120;

    /** The bytes of heap that {@link #removed} takes beside its bits. */
    private static final int BIT_SET_BYTES = 56;

    private static final long NOTHING_EXPIRED = Long.MIN_VALUE;
    private static final BitSet NOTHING_REMOVED = new BitSet(0);

    /** Each thread's buffer for {@link #find}. A new array would cost as much as the read. */
    private static final ThreadLocal<byte[]> LOOKUP_BUFFER = ThreadLocal.withInitial(() -> new byte[TARGET_BYTES]);

    /** A live entry, and its index among all entries of its extent. */
    record Found(int index, PackedEntry entry) {}

    /**
     * One encoded block of an extent.
     *
     * @param bytes an array that begins with the whole extent
     * @param at the index of the block's first byte
     * @param firstIndex the index of the block's first entry among all entries of the extent
     */
    private record Slice(byte[] bytes, int at, int length, long firstId, int firstIndex, int count) {
        byte[] copy() {
            return Arrays.copyOfRange(bytes, at, at + length);
        }
    }

    private final RunFile file;
    private final long position;
    private final int length;
    private final int checksum;

    /** Whether the file has batches that Kafka's load of a snapshot drops, so that a read must. */
    private final boolean hasExtraBatches;

    /** The indexes of the removed entries. The set never changes. */
    private final BitSet removed;

    /** The timestamp up to which entries have expired, although no bit marks them yet. */
    private final long expiredMs;

    private Extent(Builder built) {
        super(built.bounds);
        file = built.file;
        position = built.position;
        length = built.length;
        checksum = (int) built.checksum.getValue();
        hasExtraBatches = built.hasExtraBatches;
        removed = built.removed.isEmpty() ? NOTHING_REMOVED : built.removed;
        expiredMs = NOTHING_EXPIRED;
    }

    private Extent(Extent before, Bounds bounds, BitSet removed, long expiredMs) {
        super(bounds);
        file = before.file;
        position = before.position;
        length = before.length;
        checksum = before.checksum;
        hasExtraBatches = before.hasExtraBatches;
        this.removed = removed;
        this.expiredMs = expiredMs;
    }

    /** Returns the number of entries that are not marked as removed. Some may have expired. */
    int remaining() {
        return count() - removed.cardinality();
    }

    long heapBytes() {
        return HEAP_BYTES + (removed.isEmpty() ? 0 : BIT_SET_BYTES + removed.size() / Byte.SIZE);
    }

    @Override
    public long fileBytes() {
        return length;
    }

    boolean hasExtraBatches() {
        return hasExtraBatches;
    }

    /** Whether some entries may have expired that {@link #remaining} still counts. */
    boolean needsSweep() {
        return expiredMs != NOTHING_EXPIRED;
    }

    /** Returns this producer's live entry, or null. */
    Found find(long producerId) {
        byte[] buffer = length <= TARGET_BYTES ? LOOKUP_BUFFER.get() : new byte[length];
        Slice slice = sliceOf(producerId, read(buffer));
        int inSlice = BlockFormat.indexOf(slice.bytes, slice.at, producerId);
        if (inSlice < 0 || removed.get(slice.firstIndex + inSlice)) {
            return null;
        }
        PackedEntry stored = BlockFormat.entryAt(slice.bytes, slice.at, inSlice, producerId);
        PackedEntry entry = hasExtraBatches ? stored.asInSnapshot() : stored;
        return isExpired(entry.lastTimeMs()) ? null : new Found(slice.firstIndex + inSlice, entry);
    }

    @Override
    public PackedEntry entryOf(long producerId) {
        Found found = find(producerId);
        return found == null ? null : found.entry;
    }

    @Override
    public boolean isClosed() {
        return file.isClosed();
    }

    private static Slice sliceOf(long producerId, List<Slice> slices) {
        int last = slices.size() - 1;
        while (last > 0 && slices.get(last).firstId > producerId) {
            last--;
        }
        return slices.get(last);
    }

    /** Returns this extent without the entry at this index. Reads nothing. */
    Extent without(int index) {
        BitSet more = copyOfRemoved();
        more.set(index);
        return new Extent(this, Bounds.of(this), more, expiredMs);
    }

    /** Returns this extent without the entries of these producer IDs. It may lack some of them. */
    Extent without(long[] producerIds) {
        BitSet more = copyOfRemoved();
        List<Slice> slices = read();
        for (long producerId : producerIds) {
            Slice slice = sliceOf(producerId, slices);
            int inSlice = BlockFormat.indexOf(slice.bytes, slice.at, producerId);
            if (inSlice >= 0) {
                more.set(slice.firstIndex + inSlice);
            }
        }
        return more.equals(removed) ? this : new Extent(this, Bounds.of(this), more, expiredMs);
    }

    private BitSet copyOfRemoved() {
        BitSet copy = new BitSet(count());
        copy.or(removed);
        return copy;
    }

    /** Returns this extent without the entries up to this timestamp. Reads nothing. */
    Extent expire(long upToMs) {
        boolean changes = oldestTimeMs() <= upToMs && upToMs > expiredMs;
        return changes ? new Extent(this, Bounds.of(this), removed, upToMs) : this;
    }

    /**
     * Returns this extent with its expired entries marked as removed, so that its count is exact.
     */
    Extent sweep() {
        BitSet more = copyOfRemoved();
        Bounds bounds = Bounds.withoutTimes(this);
        for (Slice slice : read()) {
            int index = slice.firstIndex;
            for (long timeMs : BlockFormat.lastTimesAt(slice.bytes, slice.at)) {
                if (removed.get(index) || isExpired(timeMs)) {
                    more.set(index);
                } else {
                    bounds.addTime(timeMs);
                }
                index++;
            }
        }
        return new Extent(this, bounds, more.isEmpty() ? NOTHING_REMOVED : more, NOTHING_EXPIRED);
    }

    @Override
    public List<PackedEntry> entries() {
        List<PackedEntry> live = new ArrayList<>(count());
        read().forEach(slice -> live.addAll(liveEntries(slice)));
        return live;
    }

    private List<PackedEntry> liveEntries(Slice slice) {
        List<PackedEntry> live = new ArrayList<>(slice.count);
        int index = slice.firstIndex;
        for (PackedEntry entry : decode(slice)) {
            if (!removed.get(index) && !isExpired(entry.lastTimeMs())) {
                live.add(entry);
            }
            index++;
        }
        return live;
    }

    @Override
    public List<Block> blocks() {
        List<Slice> slices = read();
        List<Block> blocks = new ArrayList<>(slices.size());
        for (int i = 0; i < slices.size(); i++) {
            Slice slice = slices.get(i);
            if (isUnchanged(slice)) {
                long lastId = i + 1 < slices.size() ? slices.get(i + 1).firstId - 1 : lastId();
                blocks.add(new Block(boundsOf(slice, lastId), slice.copy()));
                continue;
            }
            List<PackedEntry> live = liveEntries(slice);
            if (!live.isEmpty()) {
                blocks.add(new Block(live));
            }
        }
        return blocks;
    }

    private boolean isUnchanged(Slice slice) {
        int nextRemoved = removed.nextSetBit(slice.firstIndex);
        boolean hasRemoved = nextRemoved >= 0 && nextRemoved < slice.firstIndex + slice.count;
        return !hasRemoved && !needsSweep() && !hasExtraBatches;
    }

    /**
     * Returns the bounds of a block. If all entries of this extent are of one kind, the block takes
     * the extent's bounds, which spares decoding it.
     */
    private Bounds boundsOf(Slice slice, long lastId) {
        if (count(true) > 0 && count(false) > 0) {
            return Bounds.of(decode(slice));
        }
        return Bounds.ofPart(this, slice.firstId, lastId, slice.count);
    }

    private boolean isExpired(long lastTimeMs) {
        return Block.forExpiry(lastTimeMs) <= expiredMs;
    }

    private List<PackedEntry> decode(Slice slice) {
        List<PackedEntry> entries = BlockFormat.decode(slice.copy());
        if (hasExtraBatches) {
            entries.replaceAll(PackedEntry::asInSnapshot);
        }
        return entries;
    }

    private List<Slice> read() {
        return read(new byte[length]);
    }

    private List<Slice> read(byte[] bytes) {
        file.read(position, length, checksum, bytes);
        ByteBuffer lengths = ByteBuffer.wrap(bytes);
        List<Slice> slices = new ArrayList<>();
        int index = 0;
        for (int next = 0; next < length; next += Integer.BYTES + lengths.getInt(next)) {
            int at = next + Integer.BYTES;
            int count = BlockFormat.countAt(bytes, at);
            slices.add(new Slice(bytes, at, lengths.getInt(next), BlockFormat.firstIdAt(bytes, at), index, count));
            index += count;
        }
        return slices;
    }

    /** Builds an extent from blocks that follow each other in a file. */
    static final class Builder {
        private final RunFile file;
        private final long position;
        private final Bounds bounds = new Bounds();
        private final CRC32C checksum = new CRC32C();
        private final BitSet removed = new BitSet(0);
        private int length;
        private boolean hasExtraBatches;

        Builder(RunFile file, long position) {
            this.file = file;
            this.position = position;
        }

        boolean hasRoomFor(Block block) {
            return length == 0 || length + Integer.BYTES + block.bytes().length <= TARGET_BYTES;
        }

        /** Marks the entry at this index of the next block as removed. */
        void remove(int indexInBlock) {
            removed.set(bounds.count() + indexInBlock);
        }

        void dropExtraBatches() {
            hasExtraBatches = true;
        }

        void add(Block block) {
            checksum.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, block.bytes().length));
            checksum.update(block.bytes());
            length += Integer.BYTES + block.bytes().length;
            bounds.add(block);
        }

        /** Returns the position in the file at which the next extent begins. */
        long end() {
            return position + length;
        }

        Extent build() {
            return new Extent(this);
        }
    }
}
