package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Disk.Call;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** An open file that tells its {@link Disk} of each call. A sync is only noted. */
final class WatchedChannel extends FileChannel {
    private final FileChannel real;
    private final Path file;
    /** Null for a file that is in no log. */
    private final Disk disk;

    WatchedChannel(FileChannel real, Path file, Disk disk) {
        this.real = real;
        this.file = file;
        this.disk = disk;
    }

    /**
     * Returns the file's present name. Kafka renames a cleaned segment while it is open, and writes
     * to it again if a truncation makes it the active one.
     */
    private Path name() {
        String opened = file.toString();
        boolean isRenamed = (opened.endsWith(".log.cleaned") || opened.endsWith(".log.swap")) && !Files.exists(file);
        return isRenamed ? Path.of(opened.substring(0, opened.lastIndexOf('.'))) : file;
    }

    private FileChannel toRead() throws IOException {
        if (disk != null && disk.fault != null) {
            disk.before(Call.READ, file);
        }
        return real;
    }

    private FileChannel toWrite(long endPosition) throws IOException {
        if (disk != null) {
            disk.before(Call.WRITE, name());
            disk.willWrite(name(), real.size(), endPosition);
        }
        return real;
    }

    @Override
    public void force(boolean withMetadata) throws IOException {
        if (disk != null) {
            disk.before(Call.SYNC, name());
            disk.synced(name());
        }
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        if (disk != null) {
            disk.before(Call.WRITE, name());
            disk.truncated(name(), size);
        }
        real.truncate(size);
        return this;
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return toRead().read(target);
    }

    @Override
    public long read(ByteBuffer[] targets, int from, int count) throws IOException {
        return toRead().read(targets, from, count);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return toRead().read(target, position);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        return toWrite(position() + source.remaining()).write(source);
    }

    @Override
    public long write(ByteBuffer[] sources, int from, int count) throws IOException {
        long bytes = Arrays.stream(sources, from, from + count)
                .mapToLong(ByteBuffer::remaining)
                .sum();
        return toWrite(position() + bytes).write(sources, from, count);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        return toWrite(position + source.remaining()).write(source, position);
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        return toWrite(position + count).transferFrom(source, position, count);
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return toRead().transferTo(position, count, target);
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        return real.map(mode, position, size);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return real.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return real.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        real.close();
    }
}
