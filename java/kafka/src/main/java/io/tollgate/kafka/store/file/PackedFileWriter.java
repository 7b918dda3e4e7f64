package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a {@link PackedFile} as a stream, so that it holds only one <i>block</i> in memory: a
 * compressed group of producer entries. The caller adds entries and blocks in ascending order of
 * producer IDs, and then calls {@link #finish}.
 */
public final class PackedFileWriter implements Closeable {
    private final Path path;
    private final FileChannel file;
    private final CRC32C checksum = new CRC32C();
    private final DataOutputStream out;
    /** The entries that were added, but are not yet encoded in a block. */
    private final List<PackedEntry> pending = new ArrayList<>();

    private Consumer<Block> onBlock = block -> {};
    private long entries;
    private long bodyBytes;
    private long oldestMs = Long.MAX_VALUE;

    /** Creates the file, which must not exist yet. */
    public PackedFileWriter(Path path) throws IOException {
        this.path = path;
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)
                .position(PackedFile.HEADER_BYTES);
        out = new DataOutputStream(new BufferedOutputStream(
                new CheckedOutputStream(Channels.newOutputStream(file), checksum), FileParts.BUFFER_BYTES));
    }

    /** Creates a writer that only counts bytes. It has no file, so never finish or close it. */
    private PackedFileWriter() {
        path = null;
        file = null;
        out = new DataOutputStream(OutputStream.nullOutputStream());
    }

    /**
     * Returns the size in bytes that a file would have with the entries that {@code body} writes.
     * It writes nothing to the disk.
     */
    public static long bytesOf(Rewrite.Body body) throws IOException {
        PackedFileWriter counter = new PackedFileWriter();
        body.writeTo(counter);
        counter.closeBlock();
        return PackedFile.HEADER_BYTES + counter.bodyBytes;
    }

    /** Passes each further block to the listener, once it is written. */
    public void onBlock(Consumer<Block> listener) {
        onBlock = listener;
    }

    void add(PackedEntry entry) throws IOException {
        pending.add(entry);
        if (pending.size() == BlockFormat.MAX_ENTRIES) {
            closeBlock();
        }
    }

    void add(Block block) throws IOException {
        closeBlock();
        write(block);
    }

    private void closeBlock() throws IOException {
        if (!pending.isEmpty()) {
            write(new Block(pending));
            pending.clear();
        }
    }

    private void write(Block block) throws IOException {
        out.writeInt(block.bytes().length);
        out.write(block.bytes());
        bodyBytes += Integer.BYTES + block.bytes().length;
        entries += block.count();
        oldestMs = Math.min(oldestMs, block.oldestTimeMs());
        onBlock.accept(block);
    }

    /** Writes the remaining entries, but no header. */
    public void flush() throws IOException {
        closeBlock();
        out.flush();
    }

    /**
     * Writes the remaining entries and the file's header, and returns that header.
     *
     * @param base a newer file, if this file has only what differs from that one; otherwise null
     * @param sync whether to force the file to the disk
     */
    public PackedFile finish(FileId id, FileId base, boolean sync) throws IOException {
        flush();
        PackedFile written = new PackedFile(
                path, PackedFile.VERSION, id, base, entries, oldestMs, bodyBytes, (int) checksum.getValue());
        FileParts.write(written.header(), file, 0);
        if (sync) {
            file.force(true);
        }
        return written;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
