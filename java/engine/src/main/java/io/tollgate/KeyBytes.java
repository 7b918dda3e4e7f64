package io.tollgate;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** Turns a string into bytes, so that no two strings have the same. Not API. */
final class KeyBytes {
    /** No UTF-8 has this byte. */
    private static final byte NOT_UTF8 = (byte) 0xff;

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private KeyBytes() {}

    /**
     * Returns eight bytes of a key, little-endian. The bytes beyond its end mean nothing. Frequent
     * calls pass a key's first five words as arguments, because native code pays for each array
     * that it reads.
     */
    static long word(byte[] key, int index) {
        if (key == null) {
            return 0;
        }
        if (key.length < Long.BYTES) {
            return index == 0 ? shortWord(key) : 0;
        }
        // Reads no further than the last eight bytes, and shifts out those of the word before.
        int start = index * Long.BYTES;
        int from = Math.min(start, key.length - Long.BYTES);
        return (long) WORDS.get(key, from) >>> (start - from) * Byte.SIZE;
    }

    private static long shortWord(byte[] key) {
        long word = 0;
        for (int at = key.length - 1; at >= 0; at--) {
            word = word << Byte.SIZE | Byte.toUnsignedLong(key[at]);
        }
        return word;
    }

    /**
     * Returns UTF-8 where possible. Java would encode each unpaired surrogate as a question mark,
     * and a stranger could then pass any number of strings as one key.
     */
    static byte[] of(String text) {
        if (!hasUnpairedSurrogate(text)) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        ByteBuffer bytes = ByteBuffer.allocate(1 + Character.BYTES * text.length());
        bytes.put(NOT_UTF8);
        bytes.asCharBuffer().put(text);
        return bytes.array();
    }

    static boolean hasUnpairedSurrogate(String text) {
        int at = 0;
        while (at < text.length()) {
            int codePoint = text.codePointAt(at);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                return true;
            }
            at += Character.charCount(codePoint);
        }
        return false;
    }
}
