package io.tollgate.kafka.lives;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;

/** A file that the agent's store reads. {@link KafkaLoader} puts it in the place of the JDK's. */
public final class WatchedRunFile extends RandomAccessFile {
    private final OpenRuns runs;

    public WatchedRunFile(File file, String mode) throws IOException {
        super(file, mode);
        runs = Disk.of(file.toPath()).runs;
        runs.opened(this);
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
