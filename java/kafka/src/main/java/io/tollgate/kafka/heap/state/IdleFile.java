package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The content of the file {@value #NAME}, which keeps a log's {@link IdleClock} over a restart. All
 * numbers are big-endian:
 *
 * <pre>
 *    4 bytes   "TGID"
 *    2         the version, 1
 *    2         the number of samples
 *    4         {@link LogIdentity#topicChecksum}
 *    4         {@link LogIdentity#leaderEpoch}
 *    8         {@link #forgotWallMs}
 *   64 x 24    the samples, oldest first, and then zeros. Each has an age in milliseconds, an end
 *              offset, and a time of the wall clock
 *    4         the CRC-32C of all earlier bytes
 * </pre>
 *
 * <p>The size is fixed, so a save overwrites the file in place and needs no free space. No save is
 * synced, because an old, torn or missing file only makes entries look younger.
 *
 * @param identity the log in which the samples' offsets are valid
 * @param forgotWallMs the highest time of the wall clock at which the log has evicted
 * @param samples the samples of the log's end offset, from {@link IdleClock#save}
 */
public record IdleFile(LogIdentity identity, long forgotWallMs, List<OffsetSample> samples) {
    public static final String NAME = "tollgate.idle";

    private static final int MAGIC = 0x5447_4944;
    private static final short VERSION = 1;
    private static final int HEADER_BYTES = 24;
    private static final int CHECKSUM_AT = HEADER_BYTES + IdleClock.MAX_SAMPLES * 3 * Long.BYTES;
    private static final int BYTES = CHECKSUM_AT + Integer.BYTES;

    /**
     * Reads and validates the file.
     *
     * @throws IOException if the file cannot be read, is damaged, or comes from a newer release
     */
    public static IdleFile read(Path file) throws IOException {
        // Opening a pipe would block the broker's startup.
        if (!Files.isRegularFile(file)) {
            throw new IOException("it is not a regular file");
        }
        ByteBuffer bytes = ByteBuffer.allocate(BYTES + 1);
        try (FileChannel in = FileChannel.open(file)) {
            int read = 0;
            while (read >= 0 && bytes.hasRemaining()) {
                read = in.read(bytes, bytes.position());
            }
        }
        return decode(bytes.flip());
    }

    private static IdleFile decode(ByteBuffer bytes) throws IOException {
        if (bytes.limit() < HEADER_BYTES || bytes.getInt() != MAGIC) {
            throw new IOException("it is damaged");
        }
        int version = Short.toUnsignedInt(bytes.getShort());
        if (version > VERSION) {
            throw new IOException("it has version " + version + ", and this release reads up to " + VERSION);
        }
        int count = Short.toUnsignedInt(bytes.getShort());
        if (bytes.limit() != BYTES || bytes.getInt(CHECKSUM_AT) != checksum(bytes) || count > IdleClock.MAX_SAMPLES) {
            throw new IOException("it is damaged");
        }
        int topicChecksum = bytes.getInt();
        int leaderEpoch = bytes.getInt();
        long forgotWallMs = bytes.getLong();
        List<OffsetSample> samples = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long ageMs = bytes.getLong();
            long endOffset = bytes.getLong();
            long wallMs = bytes.getLong();
            samples.add(new OffsetSample(-ageMs, endOffset, wallMs));
        }
        return new IdleFile(new LogIdentity(topicChecksum, leaderEpoch), forgotWallMs, samples);
    }

    public void write(Path file) throws IOException {
        ByteBuffer bytes = encode();
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            while (bytes.hasRemaining()) {
                out.write(bytes, bytes.position());
            }
            out.truncate(BYTES);
        }
    }

    private ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        bytes.putInt(MAGIC).putShort(VERSION).putShort((short) samples.size());
        bytes.putInt(identity.topicChecksum()).putInt(identity.leaderEpoch()).putLong(forgotWallMs);
        for (OffsetSample sample : samples) {
            bytes.putLong(-sample.clockMs()).putLong(sample.endOffset()).putLong(sample.wallMs());
        }
        return bytes.putInt(CHECKSUM_AT, checksum(bytes)).rewind();
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.array(), 0, CHECKSUM_AT);
        return (int) checksum.getValue();
    }
}
