package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.DamagedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Reads and writes parts of a file, with little memory. */
public final class FileParts {
    static final int BUFFER_BYTES = 1 << 16;

    private FileParts() {}

    /**
     * Returns the CRC-32C of the file's bytes from position {@code from} to {@code to}, exclusive.
     */
    static int checksum(FileChannel file, long from, long to) throws IOException {
        CRC32C checksum = new CRC32C();
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        for (long position = from; position < to; position += BUFFER_BYTES) {
            buffer.clear().limit((int) Math.min(BUFFER_BYTES, to - position));
            checksum.update(fill(buffer, file, position));
        }
        return (int) checksum.getValue();
    }

    static ByteBuffer read(FileChannel file, long position, int bytes) throws IOException {
        return fill(ByteBuffer.allocate(bytes), file, position);
    }

    /**
     * Fills the buffer from this position of the file, and returns it flipped for reading.
     *
     * @throws DamagedException if the file ends before the buffer is full
     */
    static ByteBuffer fill(ByteBuffer buffer, FileChannel file, long position) throws IOException {
        while (buffer.hasRemaining()) {
            if (file.read(buffer, position + buffer.position()) < 0) {
                throw new DamagedException("it ends too early");
            }
        }
        return buffer.flip();
    }

    static void write(ByteBuffer buffer, FileChannel file, long position) throws IOException {
        while (buffer.hasRemaining()) {
            file.write(buffer, position + buffer.position());
        }
    }

    /** Forces a file or a directory to the disk (fsync). */
    public static void sync(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            file.force(true);
        }
    }
}
