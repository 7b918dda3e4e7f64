package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.stream.LongStream;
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

    /** Keeps a filter of dozens of megabytes in a static field, and never closes it. */
    public static final class CarelessApplication {
        static final LayeredBloomFilter SEEN = LayeredBloomFilter.create(40_000_000, Duration.ofHours(1), 0.001);

        private CarelessApplication() {}

        public static void run() {
            SEEN.insertMany(LongStream.range(0, 100_000).toArray());
        }
    }

    private static URL placeOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }

    private static WeakReference<ClassLoader> deploy(Class<?> application) throws Exception {
        URL[] path = {placeOf(Application.class), placeOf(LayeredBloomFilter.class)};
        try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            loader.loadClass(application.getName()).getMethod("run").invoke(null);
            return new WeakReference<>(loader);
        }
    }

    @Test
    void a_filter_in_a_static_field_does_not_keep_its_class_loader() throws Exception {
        WeakReference<ClassLoader> loader = deploy(Application.class);
        for (int tries = 0; !loader.refersTo(null); tries++) {
            assertTrue(tries < 100, "the class loader stays");
            System.gc();
            Thread.sleep(100);
        }
    }

    @Test
    void a_filter_that_is_never_closed_goes_with_its_class_loader() throws Exception {
        long before = Memory.residentBytes();
        for (int deployment = 0; deployment < 10; deployment++) {
            deploy(CarelessApplication.class);
            System.gc();
        }
        long grown = Memory.grownSince(before, 100L << 20);
        assertTrue(grown <= 100L << 20, () -> "the process has grown by " + grown + " bytes");
    }
}
