package io.tollgate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;

/** Reads what src/jni/simple/tenant_usage.rs writes. */
final class TenantUsages {
    /** The number of words in one tenant's usage. */
    static final int WORDS = 7;

    private static final int HASH = 0;
    private static final int INTEGER = 1;
    private static final int TEXT = 2;

    private TenantUsages() {}

    static KeyLimiter.Usage of(long[] words) {
        return new KeyLimiter.Usage(
                words[0],
                words[1],
                words[2],
                words[3],
                Double.longBitsToDouble(words[4]),
                Double.longBitsToDouble(words[5]),
                (words[6] & 1) != 0,
                (words[6] & 2) != 0);
    }

    static void forEach(byte[] bytes, BiConsumer<Object, KeyLimiter.Usage> visit) {
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        long[] words = new long[WORDS];
        while (rest.hasRemaining()) {
            Object tenant = tenant(rest);
            for (int i = 0; i < WORDS; i++) {
                words[i] = rest.getLong();
            }
            visit.accept(tenant, of(words));
        }
    }

    private static Object tenant(ByteBuffer rest) {
        int kind = rest.get();
        if (kind == INTEGER) {
            return rest.getLong();
        }
        if (kind == HASH) {
            return null;
        }
        byte[] name = new byte[Short.toUnsignedInt(rest.getShort())];
        rest.get(name);
        return kind == TEXT ? new String(name, StandardCharsets.UTF_8) : name;
    }
}
