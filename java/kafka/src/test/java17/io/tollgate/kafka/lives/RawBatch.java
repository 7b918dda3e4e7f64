package io.tollgate.kafka.lives;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A record batch as it is on the wire. Kafka's builders differ by version, and refuse odd values.
 */
public record RawBatch(
        Kind kind, long producerId, short epoch, int sequence, int records, long timeMs, int coordinatorEpoch) {
    public static final int MAX_BYTES = 128;
    static final int MAX_RECORDS = 4;

    private static final int LENGTH_AT = 8;
    private static final int CHECKSUM_AT = 17;
    private static final short TRANSACTIONAL = 0x10;
    private static final short CONTROL = 0x20;

    public enum Kind {
        NON_TRANSACTIONAL,
        TRANSACTIONAL,
        ABORT,
        COMMIT
    }

    public boolean isMarker() {
        return kind == Kind.ABORT || kind == Kind.COMMIT;
    }

    public void writeTo(ByteBuffer out, long baseOffset, int leaderEpoch) {
        int start = out.position();
        int attributes = (kind == Kind.NON_TRANSACTIONAL ? 0 : TRANSACTIONAL) | (isMarker() ? CONTROL : 0);
        out.putLong(baseOffset).putInt(0).putInt(leaderEpoch).put((byte) 2).putInt(0);
        out.putShort((short) attributes).putInt(records - 1).putLong(timeMs).putLong(timeMs);
        out.putLong(producerId).putShort(epoch).putInt(sequence).putInt(records);
        for (int i = 0; i < records; i++) {
            writeRecord(out, i);
        }
        out.putInt(start + LENGTH_AT, out.position() - start - LENGTH_AT - Integer.BYTES);
        CRC32C checksum = new CRC32C();
        int checkedFrom = start + CHECKSUM_AT + Integer.BYTES;
        checksum.update(out.array(), checkedFrom, out.position() - checkedFrom);
        out.putInt(start + CHECKSUM_AT, (int) checksum.getValue());
    }

    /** Its length, attributes, time, offset, key, value and headers. */
    private void writeRecord(ByteBuffer out, int index) {
        out.put(varint(isMarker() ? 16 : 6)).put((byte) 0).put(varint(0)).put(varint(index));
        if (isMarker()) {
            out.put(varint(4)).putShort((short) 0).putShort((short) (kind == Kind.COMMIT ? 1 : 0));
            out.put(varint(6)).putShort((short) 0).putInt(coordinatorEpoch);
        } else {
            out.put(varint(0)).put(varint(0));
        }
        out.put(varint(0));
    }

    private static byte varint(int below64) {
        return (byte) (2 * below64);
    }
}
