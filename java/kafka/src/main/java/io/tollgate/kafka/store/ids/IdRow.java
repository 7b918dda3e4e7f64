package io.tollgate.kafka.store.ids;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * One packed transactional ID.
 *
 * @param key the name in UTF-8, after its length. So names that count up are neighbours in the
 *     order of keys, and no key is a prefix of another
 */
record IdRow(byte[] key, long[] values) {
    static byte[] keyOf(String name) {
        byte[] text = name.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(Integer.BYTES + text.length)
                .putInt(text.length)
                .put(text)
                .array();
    }

    String name() {
        return new String(key, Integer.BYTES, key.length - Integer.BYTES, StandardCharsets.UTF_8);
    }
}
