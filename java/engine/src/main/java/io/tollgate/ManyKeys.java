package io.tollgate;

import java.util.List;

/**
 * Many keys, as src/jni/simple/many.rs reads them. Not API.
 *
 * <p>Strings or bytes stand one after the other, because native code pays for each array that it
 * reads. Rust encodes the strings, because the JDK would allocate for each.
 *
 * @param bytes the keys if they are bytes, or else null
 * @param chars the keys if they are strings, or else null
 * @param longest the length of the longest string
 * @param numbers the lengths of the keys, or else the integers
 */
record ManyKeys(byte[] bytes, char[] chars, int longest, long[] numbers) {
    static ManyKeys of(long[] keys) {
        return new ManyKeys(null, null, 0, keys);
    }

    static ManyKeys of(List<String> texts) {
        Object[] keys = texts.toArray();
        long[] lengths = new long[keys.length];
        int longest = 0;
        for (int i = 0; i < keys.length; i++) {
            int length = ((String) keys[i]).length();
            lengths[i] = length;
            longest = Math.max(longest, length);
        }
        char[] joined = new char[sum(lengths, "chars")];
        int at = 0;
        for (Object key : keys) {
            String text = (String) key;
            text.getChars(0, text.length(), joined, at);
            at += text.length();
        }
        return new ManyKeys(null, joined, longest, lengths);
    }

    static ManyKeys of(byte[][] keys) {
        long[] lengths = new long[keys.length];
        for (int i = 0; i < keys.length; i++) {
            lengths[i] = keys[i].length;
        }
        byte[] joined = new byte[sum(lengths, "bytes")];
        int at = 0;
        for (byte[] key : keys) {
            System.arraycopy(key, 0, joined, at, key.length);
            at += key.length;
        }
        return new ManyKeys(joined, null, 0, lengths);
    }

    private static int sum(long[] lengths, String unit) {
        long total = 0;
        for (long length : lengths) {
            total += length;
        }
        if (total > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "the keys have " + total + " " + unit + ": must be below 2^31 in one call");
        }
        return (int) total;
    }

    /** Returns the length of {@code bytes} or {@code chars}. */
    int size() {
        if (bytes != null) {
            return bytes.length;
        }
        return chars == null ? 0 : chars.length;
    }

    int count() {
        return numbers.length;
    }
}
