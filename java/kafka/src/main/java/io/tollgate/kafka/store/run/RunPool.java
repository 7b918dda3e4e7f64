package io.tollgate.kafka.store.run;

import io.tollgate.kafka.jvm.GuardedBy;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The files of all {@link Run}s of a broker. It names and deletes them, and keeps a few open, so
 * that the store's file descriptors do not grow with the partitions.
 *
 * <p>A reader <i>takes</i> its open file out of the pool, and gives it back after the read. So the
 * store has at most the pool's limit open, and one more file for each thread that reads or writes.
 * Thread-safe. A thread takes no other lock while it holds the monitor.
 */
public final class RunPool {
    /**
     * The end of each file's name, after its number. The files are directly in Kafka's {@code
     * log.dirs}, where Kafka ignores plain files. The partitions' folders are there too, and
     * clients choose their names. So the ending is one that no such folder can have.
     */
    private static final String SUFFIX = ".tollgate-store";

    /** The maximum number of files that stay open between reads. */
    private static final int MAX_IDLE = 128;

    /** The pool's part of the descriptors that the process has to spare: an eighth. */
    private static final int SPARE_DIVISOR = 8;

    private static final AtomicLong NUMBERS = new AtomicLong();

    /** The open files that nobody reads, the least recently used first. */
    @GuardedBy("this")
    private final Map<Path, RandomAccessFile> idle = new LinkedHashMap<>();

    /** The most files that {@link #idle} may have. It stays low until {@link #fit} has measured. */
    @GuardedBy("this")
    private int limit = 1;

    /** The files whose deletion has failed. */
    private final Set<Path> undeleted = ConcurrentHashMap.newKeySet();

    /** Returns the path for a new file in one of Kafka's {@code log.dirs}. */
    static Path newPath(Path disk) {
        return disk.resolve(NUMBERS.incrementAndGet() + SUFFIX);
    }

    /** Deletes the files that a crash has left. Call it before any log uses this disk. */
    public void deleteLeftovers(Path disk) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(disk, "*" + SUFFIX)) {
            for (Path file : files) {
                String number = file.getFileName().toString().replace(SUFFIX, "");
                if (number.matches("\\d{1,18}")) {
                    // If the deletion fails, it is repeated later. It must not hit a new file then.
                    NUMBERS.accumulateAndGet(Long.parseLong(number), Math::max);
                    delete(file);
                }
            }
        }
    }

    /** Returns the open file, which the caller must close or {@link #giveBack}. */
    RandomAccessFile take(Path path) throws IOException {
        RandomAccessFile file = removeIdle(path);
        while (file == null) {
            try {
                file = new RandomAccessFile(path.toFile(), "r");
            } catch (IOException e) {
                // The process may have no descriptor left, so free one and try again.
                if (!closeOldest()) {
                    throw e;
                }
            }
        }
        return file;
    }

    private synchronized RandomAccessFile removeIdle(Path path) {
        return idle.remove(path);
    }

    synchronized void giveBack(Path path, RandomAccessFile file) {
        idle.put(path, file);
        shrinkTo(limit);
    }

    /** Deletes a file that nobody has taken. If that fails, {@link #deleteAgain} repeats it. */
    void delete(Path path) {
        RandomAccessFile file = removeIdle(path);
        if (file != null) {
            close(file);
        }
        try {
            Files.deleteIfExists(path);
            undeleted.remove(path);
        } catch (IOException e) {
            undeleted.add(path);
        }
    }

    /** Repeats each deletion that has failed. */
    public void deleteAgain() {
        undeleted.forEach(this::delete);
    }

    /** Adapts the limit to the number of files and sockets that the process may still open. */
    public synchronized void fit(int freeDescriptors) {
        long spare = (long) freeDescriptors + idle.size();
        limit = (int) Math.max(1, Math.min(MAX_IDLE, spare / SPARE_DIVISOR));
        shrinkTo(limit);
    }

    /** Closes all files that nobody reads. */
    public synchronized void closeIdle() {
        shrinkTo(0);
    }

    private void shrinkTo(int files) {
        while (idle.size() > files) {
            closeOldest();
        }
    }

    /** Closes the idle file that was read longest ago. Returns false if there is none. */
    private synchronized boolean closeOldest() {
        Iterator<RandomAccessFile> oldestFirst = idle.values().iterator();
        if (!oldestFirst.hasNext()) {
            return false;
        }
        close(oldestFirst.next());
        oldestFirst.remove();
        return true;
    }

    private static void close(RandomAccessFile file) {
        try {
            file.close();
        } catch (IOException e) {
            // The file was only read, so nothing is lost.
        }
    }
}
