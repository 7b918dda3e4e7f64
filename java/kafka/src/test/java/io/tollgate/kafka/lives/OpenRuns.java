package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;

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

    void opened(WatchedRunFile file) {
        readers.add(file);
        adoptions += file.isAdopted() ? 1 : 0;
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

    /** Returns the files that take disk space although no listing shows them. */
    List<WatchedRunFile> withoutName() throws IOException {
        List<WatchedRunFile> files = new ArrayList<>();
        for (WatchedRunFile file : readers) {
            if (!file.hasName()) {
                files.add(file);
            }
        }
        return files;
    }

    /** Between two steps, each run of an open log has one open file, and no other is open. */
    void checkOpenFiles(int runs) {
        writers.removeIf(writer -> !writer.isOpen());
        if (readers.size() != runs || !writers.isEmpty()) {
            throw new AssertionError("for " + runs + " runs, the store has " + readers.size()
                    + " files open for reading and " + writers.size() + " for writing");
        }
    }

    /** The broker's process has ended. */
    void endProcess() throws IOException {
        for (WatchedRunFile file : List.copyOf(readers)) {
            file.close();
        }
        writers.clear();
        hasFailedRead = false;
    }
}
