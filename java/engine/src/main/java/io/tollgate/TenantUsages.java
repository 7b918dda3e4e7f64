package io.tollgate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;

/** Reads what src/jni/simple/tenant_usage.rs writes. */
final class TenantUsages {
    private static final int HASH = 0;
    private static final int INTEGER = 1;
    private static final int TEXT = 2;

    private TenantUsages() {}

    static KeyLimiter.Usage one(byte[] bytes) {
        return usage(ByteBuffer.wrap(bytes));
    }

    static void forEach(byte[] bytes, BiConsumer<Object, KeyLimiter.Usage> visit) {
        ByteBuffer rest = ByteBuffer.wrap(bytes);
        while (rest.hasRemaining()) {
            Object tenant = tenant(rest);
            visit.accept(tenant, usage(rest));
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

    private static KeyLimiter.Usage usage(ByteBuffer rest) {
        return new KeyLimiter.Usage(
                rest.getLong(),
                rest.getLong(),
                rest.getLong(),
                rest.getLong(),
                rest.getDouble(),
                rest.getDouble(),
                rest.get() != 0,
                rest.get() != 0);
    }
}
