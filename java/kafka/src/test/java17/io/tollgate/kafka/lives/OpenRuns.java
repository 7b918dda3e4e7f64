package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The files that the agent's store has open on one {@link Disk}. It lets their reads fail. */
final class OpenRuns {
    enum Damage {
        ERROR,
        WRONG_BIT,
        END_OF_FILE
    }

    /** False while the life itself reads the entries, to compare them. No such read fails. */
    boolean isBrokerActing;

    /** Whether a read has failed since the agent started. */
    boolean hasFailedRead;

    /** The packed files that the store has adopted in this life. */
    int adoptions;

    /** The hard links to packed files that the store has made since the agent started. */
    final Set<Path> links = new HashSet<>();

    /** Whether the deletion of a file of the store has failed since the agent started. */
    boolean hasFailedDeletion;

    private final List<WatchedRunFile> readers = new ArrayList<>();
    private final List<FileChannel> writers = new ArrayList<>();

    /** Null, or what happens to one read. */
    private Damage damage;

    private int readsToDamage;

    /** Only one read fails, so that a further try cannot hide that the agent has ignored it. */
    void breakRead(Damage kind, int afterReads) {
        damage = kind;
        readsToDamage = afterReads;
    }

    void heal() {
        damage = null;
    }

    /** Like the system, it grants no more descriptors than the process has to spare. */
    void opened(WatchedRunFile file) {
        readers.add(file);
        if (readers.size() > StoreSizes.freeDescriptors() / 2) {
            throw new AssertionError("the store takes " + readers.size() + " descriptors, which Kafka needs");
        }
    }

    void opened(FileChannel scratch) {
        writers.add(scratch);
    }

    void closed(WatchedRunFile file) {
        readers.remove(file);
    }

    /** Returns the number of bytes that the read is to report. */
    int hasRead(byte[] bytes, int from, int count) throws IOException {
        if (damage == null || !isBrokerActing || readsToDamage-- > 0) {
            return count;
        }
        Damage kind = damage;
        damage = null;
        hasFailedRead = true;
        return switch (kind) {
            case ERROR -> throw new IOException("the test lets this read fail");
            case END_OF_FILE -> -1;
            case WRONG_BIT -> {
                bytes[from + count / 2] ^= 1;
                yield count;
            }
        };
    }

    /** Between two steps, each run of an open log has one file, and only few of those are open. */
    void checkFiles(int runs, int files) {
        writers.removeIf(writer -> !writer.isOpen());
        boolean hasRightFiles = hasFailedDeletion ? files >= runs : files == runs;
        if (!hasRightFiles || readers.size() > Math.min(runs, StoreSizes.maxOpenFiles()) || !writers.isEmpty()) {
            throw new AssertionError("for " + runs + " runs, the store has " + files + " files, " + readers.size()
                    + " open for reading and " + writers.size() + " for writing");
        }
    }

    /** The broker's process has ended. */
    void endProcess() throws IOException {
        for (WatchedRunFile file : List.copyOf(readers)) {
            file.close();
        }
        writers.clear();
        links.clear();
        hasFailedDeletion = false;
        hasFailedRead = false;
    }
}
