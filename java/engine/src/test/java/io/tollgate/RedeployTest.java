package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** An application with this library is unloaded, as in Tomcat or in a Flink session. */
class RedeployTest {
    public static final class Application {
        static final LayeredBloomFilter SEEN = LayeredBloomFilter.create(1_000, Duration.ofHours(1), 0.001);

        private Application() {}

        public static void run() {
            SEEN.insert("order-17");
            SEEN.close();
        }
    }

    private static URL placeOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static WeakReference<ClassLoader> deploy() throws Exception {
        URL[] path = {placeOf(Application.class), placeOf(LayeredBloomFilter.class)};
        try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            loader.loadClass(Application.class.getName()).getMethod("run").invoke(null);
            return new WeakReference<>(loader);
        }
    }

    @Test
    void a_filter_in_a_static_field_does_not_keep_its_class_loader() throws Exception {
        WeakReference<ClassLoader> loader = deploy();
        for (int tries = 0; !loader.refersTo(null); tries++) {
            assertTrue(tries < 100, "the class loader stays");
            System.gc();
            Thread.sleep(100);
        }
    }
}
