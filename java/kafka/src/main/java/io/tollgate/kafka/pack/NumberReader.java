package io.tollgate.kafka.pack;

/**
 * A position in the bytes of a {@link NumberWriter}. A read beyond their end throws {@link
 * DamagedException}.
 */
public class NumberReader {
    private final byte[] bytes;
    private int position;

    public NumberReader(byte[] bytes, int position) {
        this.bytes = bytes;
        this.position = position;
    }

    public final int position() {
        return position;
    }

    public final void skip(int count) {
        position += count;
    }

    final int remaining() {
        return bytes.length - position;
    }

    public final long signed() {
        long value = unsigned();
        return (value >>> 1) ^ -(value & 1);
    }

    public final long unsigned() {
        // Most numbers take one byte, and entering the loop would cost more than reading it.
        if (position < bytes.length && bytes[position] >= 0) {
            return bytes[position++];
        }
        return unsignedOfManyBytes();
    }

    private long unsignedOfManyBytes() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && position < bytes.length; shift += 7) {
            byte next = bytes[position++];
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw new DamagedException("a number in a block does not end");
    }

    /** Returns the next byte, from 0 to 255. */
    public final int next() {
        if (position == bytes.length) {
            throw new DamagedException("a block ends too early");
        }
        return bytes[position++] & 0xff;
    }
}
