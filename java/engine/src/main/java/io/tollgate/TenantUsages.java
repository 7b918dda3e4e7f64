package io.tollgate;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;

/** Reads what src/jni/simple/tenant_usage.rs writes. */
final class TenantUsages {
    private static final int INTEGER = 255;
    private static final int HASH = 254;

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
        int kindOrLength = Byte.toUnsignedInt(rest.get());
        if (kindOrLength == INTEGER) {
            return rest.getLong();
        }
        if (kindOrLength == HASH) {
            return null;
        }
        byte[] text = new byte[kindOrLength];
        rest.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }

    private static KeyLimiter.Usage usage(ByteBuffer rest) {
        return new KeyLimiter.Usage(
                rest.getLong(), rest.getLong(), rest.getLong(), rest.getLong(), rest.getDouble(), rest.getDouble());
    }
}
