package io.tollgate.kafka.pack;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The agent's file beside a snapshot of Kafka. docs/design.md specifies it. Each later
 * release must read this version.
 */
final class PackedFile {
    /** "TGPK" */
    private static final int MAGIC = 0x5447_504b;

    private static final int VERSION = 1;
    private static final int HEADER_BYTES = Integer.BYTES + Short.BYTES + Long.BYTES;
    private static final int MOST_BLOCK_BYTES = 1 << 16;

    private PackedFile() {}

    /**
     * Always waits for the disk. Kafka syncs its snapshot later, but it does not know this file.
     *
     * @return the file's checksum
     */
    static int write(Path path, long offset, List<Block> blocks) throws IOException {
        CRC32C checksum = new CRC32C();
        try (FileOutputStream file = new FileOutputStream(path.toFile())) {
            DataOutputStream out = new DataOutputStream(
                    new BufferedOutputStream(new CheckedOutputStream(file, checksum), FileParts.BUFFER_BYTES));
            out.writeInt(MAGIC);
            out.writeShort(VERSION);
            out.writeLong(offset);
            for (Block block : blocks) {
                out.writeInt(block.bytes().length);
                out.write(block.bytes());
            }
            out.flush();
            int value = (int) checksum.getValue();
            out.writeInt(value);
            out.flush();
            file.getFD().sync();
            return value;
        }
    }

    /**
     * Checks the whole file, and then hands over its blocks, as {@link Block#load} makes them.
     *
     * @param offset that of the snapshot
     * @param checksum the one that the snapshot expects
     * @throws DamagedException also if the file belongs to another snapshot
     */
    static void read(Path path, long offset, int checksum, Consumer<Block> blocks) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            long end = file.size() - Integer.BYTES;
            check(file, end, offset, checksum);
            DataInputStream in = new DataInputStream(new BufferedInputStream(
                    Channels.newInputStream(file.position(HEADER_BYTES)), FileParts.BUFFER_BYTES));
            long position = HEADER_BYTES;
            while (position < end) {
                int length = in.readInt();
                position += (long) Integer.BYTES + length;
                if (length < 1 || length > MOST_BLOCK_BYTES || position > end) {
                    throw new DamagedException("a block cannot have " + length + " bytes");
                }
                byte[] bytes = new byte[length];
                in.readFully(bytes);
                blocks.accept(Block.load(bytes));
            }
        }
    }

    private static void check(FileChannel file, long end, long offset, int checksum) throws IOException {
        if (end < HEADER_BYTES) {
            throw new DamagedException("it has only " + file.size() + " bytes");
        }
        ByteBuffer header = FileParts.read(file, 0, HEADER_BYTES);
        if (header.getInt() != MAGIC) {
            throw new DamagedException("it is no file of Tollgate");
        }
        int version = Short.toUnsignedInt(header.getShort());
        if (version != VERSION) {
            throw new DamagedException("it has version " + version + ", and this release reads version " + VERSION);
        }
        int stored = FileParts.read(file, end, Integer.BYTES).getInt();
        if (stored != FileParts.checksum(file, 0, end)) {
            throw new DamagedException("its checksum is wrong");
        }
        if (header.getLong() != offset || stored != checksum) {
            throw new DamagedException("it belongs to another snapshot");
        }
    }
}
