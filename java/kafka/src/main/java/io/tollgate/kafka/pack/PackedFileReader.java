package io.tollgate.kafka.pack;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.Arrays;
import java.util.List;

/**
 * Reads a {@link PackedFile} that has been checked, block by block or entry by entry. Each entry is
 * as Kafka would have loaded it from a snapshot. The methods may throw a {@link DamagedException}.
 */
final class PackedFileReader implements Closeable {
    private final DataInputStream in;
    private long bytesLeft;
    /** Read, and not yet decoded. Null at the end of the file. */
    private byte[] nextBlock;

    private List<PackedEntry> entries = List.of();
    private int nextEntry;

    PackedFileReader(PackedFile file) throws IOException {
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

    /** @return null at the end */
    Block takeBlock() throws IOException {
        if (nextBlock == null) {
            return null;
        }
        Block block = Block.load(nextBlock);
        readAhead();
        return block;
    }

    /** @return the next entry, which stays the next one. Null at the end */
    PackedEntry peek() throws IOException {
        if (isBetweenBlocks() && nextBlock != null) {
            entries = BlockFormat.decode(nextBlock);
            entries.replaceAll(PackedEntry::asInSnapshot);
            nextEntry = 0;
            readAhead();
        }
        return isBetweenBlocks() ? null : entries.get(nextEntry);
    }

    /** @return null, and takes nothing, if the next entry has another ID */
    PackedEntry take(long producerId) throws IOException {
        PackedEntry entry = peek();
        if (entry == null || entry.producerId() != producerId) {
            return null;
        }
        nextEntry++;
        return entry;
    }

    /** Moves both readers past the blocks that they have in common here, and decodes none. */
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
