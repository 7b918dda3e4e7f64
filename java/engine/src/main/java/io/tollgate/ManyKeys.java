package io.tollgate;

import java.util.List;

/**
 * Many keys, as src/jni/simple/many.rs reads them. Not API.
 *
 * @param bytes the keys one after the other, because native code pays for each array that it reads.
 *     Null if the keys are integers
 * @param numbers the lengths of the keys, or else the integers
 */
record ManyKeys(byte[] bytes, long[] numbers) {
    static ManyKeys of(long[] keys) {
        return new ManyKeys(null, keys);
    }

    static ManyKeys of(List<String> texts) {
        Object[] all = texts.toArray();
        byte[][] keys = new byte[all.length][];
        for (int i = 0; i < all.length; i++) {
            keys[i] = KeyBytes.of((String) all[i]);
        }
        return of(keys);
    }

    static ManyKeys of(byte[][] keys) {
        long[] lengths = new long[keys.length];
        long total = 0;
        for (int i = 0; i < keys.length; i++) {
            lengths[i] = keys[i].length;
            total += lengths[i];
        }
        if (total > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("the keys have " + total + " bytes: must be below 2 GiB in one call");
        }
        byte[] joined = new byte[(int) total];
        int at = 0;
        for (byte[] key : keys) {
            System.arraycopy(key, 0, joined, at, key.length);
            at += key.length;
        }
        return new ManyKeys(joined, lengths);
    }

    int byteCount() {
        return bytes == null ? 0 : bytes.length;
    }

    int count() {
        return numbers.length;
    }
}
