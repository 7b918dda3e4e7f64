package io.tollgate.kafka.pack;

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
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Writes a {@link PackedFile}, with little memory. Its caller adds the IDs in rising order. */
final class PackedFileWriter implements Closeable {
    private final Path path;
    private final FileChannel file;
    private final CRC32C checksum = new CRC32C();
    private final DataOutputStream out;
    /** Not yet in a block. */
    private final List<PackedEntry> pending = new ArrayList<>();

    private long entries;
    private long bodyBytes;
    private long oldestMs = Long.MAX_VALUE;

    /** The file must not exist. */
    PackedFileWriter(Path path) throws IOException {
        this.path = path;
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)
                .position(PackedFile.HEADER_BYTES);
        out = new DataOutputStream(new BufferedOutputStream(
                new CheckedOutputStream(Channels.newOutputStream(file), checksum), FileParts.BUFFER_BYTES));
    }

    /** This one only counts, and is neither finished nor closed. */
    private PackedFileWriter() {
        path = null;
        file = null;
        out = new DataOutputStream(OutputStream.nullOutputStream());
    }

    /** The size of a file with this body. It writes nothing. */
    static long bytesOf(Rewrite.Body body) throws IOException {
        PackedFileWriter counter = new PackedFileWriter();
        body.writeTo(counter);
        counter.closeBlock();
        return PackedFile.HEADER_BYTES + counter.bodyBytes;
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
    }

    /** @param base null if the file is whole */
    PackedFile finish(FileId id, FileId base, boolean sync) throws IOException {
        closeBlock();
        out.flush();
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
