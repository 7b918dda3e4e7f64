package io.tollgate.kafka.pack;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * The open file of a {@link Run}. It stays readable after its name is deleted or given to another
 * file. Thread-safe.
 *
 * <p>It is a {@link RandomAccessFile}, because an interrupt of one thread would close a channel for
 * all, and a memory mapping would turn an error of the disk into a crash of the JVM.
 */
final class RunFile {
    private final RandomAccessFile file;
    private final Function<IOException, RuntimeException> failed;
    private volatile boolean isClosed;

    /**
     * Opens a file for reading.
     *
     * @param failed reports a failed read, and returns the exception to throw for it
     */
    RunFile(Path path, Function<IOException, RuntimeException> failed) throws IOException {
        this.file = new RandomAccessFile(path.toFile(), "r");
        this.failed = failed;
    }

    /**
     * Reads a part of the file into the beginning of {@code bytes}, and compares its CRC-32C with
     * {@code checksum}.
     */
    void read(long position, int length, int checksum, byte[] bytes) {
        try {
            readFully(position, length, bytes);
        } catch (IOException e) {
            throw failed.apply(
                    e instanceof ClosedChannelException
                            ? e
                            : new IOException("a file of its producers cannot be read (" + e + ")", e));
        }
        CRC32C found = new CRC32C();
        found.update(bytes, 0, length);
        if ((int) found.getValue() != checksum) {
            throw failed.apply(new IOException("a file of its producers has a wrong checksum at byte " + position));
        }
    }

    private synchronized void readFully(long position, int length, byte[] bytes) throws IOException {
        if (isClosed) {
            throw new ClosedChannelException();
        }
        file.seek(position);
        file.readFully(bytes, 0, length);
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Closes the file. A later read fails with a {@link ClosedChannelException} as its cause. */
    synchronized void close() {
        isClosed = true;
        try {
            file.close();
        } catch (IOException e) {
            // The file was only read, so nothing is lost.
        }
    }
}
