package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.List;

/**
 * Reads the producer entries in a {@link PackedFile}, one by one or in compressed groups
 * (<i>blocks</i>). The caller has checked the file's checksum. Each entry keeps only its last
 * batch, as if Kafka had loaded it from a snapshot. The methods may throw a {@link
 * DamagedException}.
 */
public final class PackedFileReader implements Closeable {
    private final DataInputStream in;
    private long bytesLeft;
    /** The bytes of the next block, read ahead but not decoded. Null at the end of the file. */
    private byte[] nextBlock;

    private List<PackedEntry> entries = List.of();
    private int nextEntry;

    public PackedFileReader(PackedFile file) throws IOException {
        FileChannel channel = FileChannel.open(file.path());
        in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel), FileParts.BUFFER_BYTES));
        bytesLeft = file.bodyBytes();
        try {
            channel.position(file.bodyAt());
            readAhead();
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    private void readAhead() throws IOException {
        if (bytesLeft == 0) {
            nextBlock = null;
            return;
        }
        int length = bytesLeft < Integer.BYTES ? 0 : in.readInt();
        bytesLeft -= (long) Integer.BYTES + length;
        if (length < 1 || bytesLeft < 0) {
            throw new DamagedException("a block cannot have " + length + " bytes");
        }
        nextBlock = new byte[length];
        in.readFully(nextBlock);
    }

    /** Returns the next block and moves past it, or returns null at the end of the file. */
    public Block takeBlock() throws IOException {
        byte[] bytes = takeBytes();
        return bytes == null ? null : Block.load(bytes);
    }

    /** Like {@link #takeBlock}, but returns the block's bytes as they are in the file. */
    public byte[] takeBytes() throws IOException {
        byte[] bytes = nextBlock;
        readAhead();
        return bytes;
    }

    /** Returns the next entry without moving past it, or null at the end of the file. */
    PackedEntry peek() throws IOException {
        if (isBetweenBlocks() && nextBlock != null) {
            entries = BlockFormat.decode(nextBlock);
            entries.replaceAll(PackedEntry::asInSnapshot);
            nextEntry = 0;
            readAhead();
        }
        return isBetweenBlocks() ? null : entries.get(nextEntry);
    }

    /** Returns the next entry and moves past it if it has this ID. Otherwise returns null. */
    PackedEntry take(long producerId) throws IOException {
        PackedEntry entry = peek();
        if (entry == null || entry.producerId() != producerId) {
            return null;
        }
        nextEntry++;
        return entry;
    }

    /**
     * Moves both readers forward as long as their next blocks have identical bytes, without
     * decoding them. Does nothing if either reader is in the middle of a block.
     */
    void skipCommonBlocks(PackedFileReader other) throws IOException {
        while (isBetweenBlocks()
                && other.isBetweenBlocks()
                && nextBlock != null
                && Arrays.equals(nextBlock, other.nextBlock)) {
            readAhead();
            other.readAhead();
        }
    }

    private boolean isBetweenBlocks() {
        return nextEntry == entries.size();
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
