package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.DamagedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The header of a <i>packed file</i>, which has the entries that the agent has left out of one of
 * Kafka's producer snapshots. The snapshot refers to the file by a dummy entry, its <i>link</i>. A
 * <i>full file</i> needs no other packed file. A <i>delta file</i> has only what differs from a
 * newer file, its <i>base</i>. See also docs/formats.md.
 *
 * <p>The format has two versions, which each later release must read. This is version 2, in which
 * numbers of fixed size are big-endian:
 *
 * <pre>
 * bytes
 * 4, 2   TGPK, and the version
 * 8, 4   the snapshot's offset and a random number, which together name the file
 * 8, 4   the same two values of its base, whose offset is higher; -1 and 0 in a full file
 * 8, 8   the count of its own entries, and the oldest of their timestamps
 * 8, 4   the length and the CRC-32C of the blocks
 * 4      the CRC-32C of these 58 bytes
 * rest   blocks in the order of their producer IDs, each after its length in 4 bytes
 * </pre>
 *
 * <p>Version 1 has TGPK, the version, the offset, blocks in any order, and the CRC-32C of all that,
 * which is also its number. It is always a full file, its snapshot's link has no timestamp, and its
 * entries have at most five batches.
 *
 * <p>For each producer ID, the load of a snapshot takes the first entry that it finds: in the
 * snapshot, in its packed file, in that file's base, and so on. It drops that entry if its last
 * batch is not before the snapshot's offset. An entry without a batch and with the timestamp 0 is a
 * <i>tombstone</i>, which only hides the base's entry. A load keeps only the last batch of each
 * entry, as Kafka does. No packed file has an open transaction.
 *
 * @param base the base of a delta file, or null for a full file
 * @param entries the number of entries in the file's own blocks; 0 (unknown) in version 1
 * @param oldestMs the oldest timestamp of those entries; 0 (unknown) in version 1
 * @param bodyBytes the size of the blocks in bytes, including their lengths
 * @param checksum the CRC-32C of the blocks. In version 1 it covers the header, too
 */
public record PackedFile(
        Path path, int version, FileId id, FileId base, long entries, long oldestMs, long bodyBytes, int checksum) {
    static final int VERSION = 2;
    public static final int HEADER_BYTES = 62;

    /** The first four bytes of each packed file: "TGPK" in ASCII. */
    private static final int MAGIC = 0x5447_504b;

    private static final int HEADER_BYTES_1 = 14;
    private static final FileId NO_BASE = new FileId(-1, 0);

    /**
     * Reads the header of a packed file, but not its blocks.
     *
     * @throws DamagedException if the file has no valid header
     * @throws TooNewException if a later release has written the file
     */
    public static PackedFile open(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            long size = file.size();
            if (size < HEADER_BYTES_1 + Integer.BYTES) {
                throw new DamagedException("it has only " + size + " bytes");
            }
            ByteBuffer header = FileParts.read(file, 0, (int) Math.min(size, HEADER_BYTES));
            if (header.getInt() != MAGIC) {
                throw new DamagedException("it is no file of Tollgate");
            }
            int version = Short.toUnsignedInt(header.getShort());
            return switch (version) {
                case 0 -> throw new DamagedException("it has version 0");
                case 1 -> ofVersion1(path, header.getLong(), file);
                case VERSION -> ofVersion2(path, header, size);
                default -> throw new TooNewException(version, VERSION);
            };
        }
    }

    private static PackedFile ofVersion1(Path path, long offset, FileChannel file) throws IOException {
        long end = file.size() - Integer.BYTES;
        int checksum = FileParts.read(file, end, Integer.BYTES).getInt();
        return new PackedFile(path, 1, new FileId(offset, checksum), null, 0, 0, end - HEADER_BYTES_1, checksum);
    }

    private static PackedFile ofVersion2(Path path, ByteBuffer header, long size) {
        if (size < HEADER_BYTES || header.getInt(HEADER_BYTES - Integer.BYTES) != checksumOf(header)) {
            throw new DamagedException("the checksum of its header is wrong");
        }
        FileId id = new FileId(header.getLong(), header.getInt());
        FileId base = new FileId(header.getLong(), header.getInt());
        long entries = header.getLong();
        long oldestMs = header.getLong();
        long bodyBytes = header.getLong();
        boolean isFull = base.equals(NO_BASE);
        // This check rules out a cycle of bases.
        if (!isFull && base.offset() <= id.offset()) {
            throw new DamagedException("its base is not newer than itself");
        }
        if (bodyBytes != size - HEADER_BYTES) {
            throw new DamagedException("it has " + size + " bytes, and not " + (HEADER_BYTES + bodyBytes));
        }
        return new PackedFile(path, VERSION, id, isFull ? null : base, entries, oldestMs, bodyBytes, header.getInt());
    }

    /** Returns the bytes of this header, in the current version. */
    public ByteBuffer header() {
        FileId baseId = isFull() ? NO_BASE : base;
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).putInt(MAGIC).putShort((short) VERSION);
        header.putLong(id.offset()).putInt(id.number());
        header.putLong(baseId.offset()).putInt(baseId.number());
        header.putLong(entries).putLong(oldestMs).putLong(bodyBytes).putInt(checksum);
        return header.putInt(checksumOf(header)).flip();
    }

    private static int checksumOf(ByteBuffer header) {
        CRC32C checksum = new CRC32C();
        checksum.update(header.array(), 0, HEADER_BYTES - Integer.BYTES);
        return (int) checksum.getValue();
    }

    public boolean isFull() {
        return base == null;
    }

    /** Whether the file's blocks are sorted by producer ID. Version 1 does not promise that. */
    public boolean isSorted() {
        return version > 1;
    }

    /** Returns the position of the first block in the file, in bytes. */
    public long bodyAt() {
        return version == 1 ? HEADER_BYTES_1 : HEADER_BYTES;
    }

    /**
     * Reads all blocks, and compares their checksum with the stored one.
     *
     * @throws DamagedException if the checksums differ
     */
    public void check() throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            if (checksum != FileParts.checksum(file, version == 1 ? 0 : bodyAt(), bodyAt() + bodyBytes)) {
                throw new DamagedException("its checksum is wrong");
            }
        }
    }

    /** Returns this header with another path, for a file that is renamed. */
    public PackedFile at(Path other) {
        return new PackedFile(other, version, id, base, entries, oldestMs, bodyBytes, checksum);
    }
}
