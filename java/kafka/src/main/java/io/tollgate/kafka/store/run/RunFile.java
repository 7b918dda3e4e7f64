package io.tollgate.kafka.store.run;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * The file of a {@link Run}, which the {@link RunPool} opens on demand. Thread-safe.
 *
 * <p>It is read as a {@link RandomAccessFile}, because an interrupt of one thread would close a
 * channel for all, and a memory mapping would turn an error of the disk into a crash of the JVM.
 */
final class RunFile {
    private final RunPool pool;
    private final Path path;
    private final Function<IOException, RuntimeException> failed;
    private volatile boolean isClosed;

    /**
     * Takes over a file, and deletes it at {@link #close}.
     *
     * @param failed reports a failed read, and returns the exception to throw for it
     */
    RunFile(RunPool pool, Path path, Function<IOException, RuntimeException> failed) {
        this.pool = pool;
        this.path = path;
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
        RandomAccessFile file = pool.take(path);
        try {
            file.seek(position);
            file.readFully(bytes, 0, length);
        } finally {
            pool.giveBack(path, file);
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Deletes the file. A later read fails with a {@link ClosedChannelException} as its cause. */
    synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            pool.delete(path);
        }
    }
}
