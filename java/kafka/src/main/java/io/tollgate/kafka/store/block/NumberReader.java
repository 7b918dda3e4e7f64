package io.tollgate.kafka.store.block;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * A position in the bytes of a {@link NumberWriter}. A read beyond their end throws {@link
 * DamagedException}.
 */
public class NumberReader {
    /** Reads eight bytes as one <i>word</i>, whose lowest byte is the first. */
    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** The highest bit of each byte of a word. It is 0 in the last byte of a number. */
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;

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

    /** Moves past this many numbers. */
    final void skipNumbers(int count) {
        int left = count;
        while (left >= Long.BYTES && remaining() >= Long.BYTES) {
            left -= Long.bitCount(~word() & HIGH_BITS);
            position += Long.BYTES;
        }
        while (left > 0) {
            left -= next() < 0x80 ? 1 : 0;
        }
    }

    private long word() {
        return (long) WORDS.get(bytes, position);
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

    /** Reads a number of up to eight bytes without a loop, whose end the CPU could not predict. */
    private long unsignedOfManyBytes() {
        long ends = remaining() < Long.BYTES ? 0 : ~word() & HIGH_BITS;
        if (ends == 0) {
            return unsignedByteByByte();
        }
        int bits = Long.numberOfTrailingZeros(ends) + 1;
        long groups = word() & ~HIGH_BITS & (-1L >>> (Long.SIZE - bits));
        position += bits / Byte.SIZE;
        // Close the gaps between the groups of 7 bits, then between those of 14, then of 28.
        groups = (groups & 0x007f_007f_007f_007fL) | (groups & 0x7f00_7f00_7f00_7f00L) >>> 1;
        groups = (groups & 0x0000_3fff_0000_3fffL) | (groups & 0x3fff_0000_3fff_0000L) >>> 2;
        return (groups & 0x0000_0000_0fff_ffffL) | (groups & 0x0fff_ffff_0000_0000L) >>> 4;
    }

    private long unsignedByteByByte() {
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
