package io.tollgate.kafka.lives;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** A file that the agent's store reads. {@link KafkaLoader} puts it in the place of the JDK's. */
public final class WatchedRunFile extends RandomAccessFile {
    private final Path path;
    private final Object inode;
    private final OpenRuns runs;

    public WatchedRunFile(File file, String mode) throws IOException {
        super(toOpen(file), mode);
        path = file.toPath();
        inode = inodeOf(path);
        runs = Disk.of(path).runs;
        runs.opened(this);
    }

    private static File toOpen(File file) throws IOException {
        Disk.of(file.toPath()).before(Disk.Call.READ, file.toPath());
        return file;
    }

    private static Object inodeOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    /** Whether it is the packed file of a snapshot, and no scratch file. */
    boolean isAdopted() {
        return Disk.isPacked(path);
    }

    /** Whether a listing of the disk still shows it. The agent may have renamed it. */
    boolean hasName() throws IOException {
        for (Path file : Partition.files(path.getParent(), Disk::isOfAgent)) {
            if (inode.equals(inodeOf(file))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        return runs.hasRead(bytes, from, super.read(bytes, from, length));
    }

    @Override
    public void close() throws IOException {
        runs.closed(this);
        super.close();
    }
}
