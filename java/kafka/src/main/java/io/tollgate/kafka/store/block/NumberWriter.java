package io.tollgate.kafka.store.block;

import java.util.Arrays;

/** A growing array of bytes, which takes the numbers and differences of {@link BlockFormat}. */
public class NumberWriter {
    private static final int MAX_NUMBER_BYTES = 10;

    private byte[] bytes;
    private int length;

    public NumberWriter(int expectedBytes) {
        bytes = new byte[expectedBytes];
    }

    public final void signed(long value) {
        unsigned((value << 1) ^ (value >> 63));
    }

    public final void unsigned(long value) {
        byte[] out = reserve(MAX_NUMBER_BYTES);
        int at = length;
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            out[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        out[at] = (byte) rest;
        length = at + 1;
    }

    public final void put(int oneByte) {
        reserve(1)[length++] = (byte) oneByte;
    }

    public final void put(byte[] source, int from, int count) {
        System.arraycopy(source, from, reserve(count), length, count);
        length += count;
    }

    public final int length() {
        return length;
    }

    /** Returns the buffer itself. Its first {@link #length} bytes are written. */
    public final byte[] buffer() {
        return bytes;
    }

    public final byte[] toArray() {
        return Arrays.copyOf(bytes, length);
    }

    /** Returns the buffer, after growing it if this many further bytes would not fit. */
    private byte[] reserve(int count) {
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + count));
        }
        return bytes;
    }
}
