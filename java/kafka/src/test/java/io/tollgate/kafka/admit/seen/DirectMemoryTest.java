package io.tollgate.kafka.admit.seen;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;

class DirectMemoryTest {
    /** A class loader that lacks HotSpot's MBeans, as a JVM without {@code jdk.management} does. */
    private static final class WithoutHotSpot extends ClassLoader {
        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.startsWith("com.sun.management.")) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }

        Class<?> copyOf(Class<?> type) throws IOException {
            try (InputStream file = type.getResourceAsStream(type.getSimpleName() + ".class")) {
                byte[] bytes = file.readAllBytes();
                return defineClass(type.getName(), bytes, 0, bytes.length);
            }
        }
    }

    @Test
    void a_jvm_that_does_not_tell_its_limit_is_taken_to_allow_the_size_of_its_heap() throws Exception {
        Method limit = new WithoutHotSpot().copyOf(DirectMemory.class).getDeclaredMethod("limit", long.class);
        limit.setAccessible(true);
        assertEquals(6L << 30, limit.invoke(null, 6L << 30));
    }
}
