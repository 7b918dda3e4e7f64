package io.tollgate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Turns a string into bytes, so that no two strings have the same. Not API. */
final class KeyBytes {
    /** No UTF-8 has this byte. */
    private static final byte NOT_UTF8 = (byte) 0xff;

    private KeyBytes() {}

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

    static byte[][] of(List<String> texts) {
        return texts.stream().map(KeyBytes::of).toArray(byte[][]::new);
    }

    /** Puts keys one after the other, because native code pays for each array that it reads. */
    static byte[] join(byte[][] keys) {
        long length = 0;
        for (byte[] key : keys) {
            length += key.length;
        }
        if (length > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("the keys have " + length + " bytes: must be below 2 GiB in one call");
        }
        ByteBuffer joined = ByteBuffer.allocate((int) length);
        for (byte[] key : keys) {
            joined.put(key);
        }
        return joined.array();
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
