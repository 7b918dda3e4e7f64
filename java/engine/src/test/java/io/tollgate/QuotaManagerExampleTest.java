package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles examples/java/ProducerIdQuotaManager.java, and runs it in simulated time. */
class QuotaManagerExampleTest {
    private static final long MINUTE_MS = 60_000;
    private static final int TRIES = 20;

    private static Class<?> example;

    private final Metrics metrics = new Metrics();
    /** Negative throughout, as {@code System.nanoTime()} may be. */
    private long nowNs = -TimeUnit.DAYS.toNanos(100);

    private long nextId;
    private AutoCloseable manager;

    @BeforeAll
    static void compile(@TempDir Path classes) throws Exception {
        String[] arguments = {
            "-proc:none",
            "-cp",
            System.getProperty("java.class.path"),
            "-d",
            classes.toString(),
            "../../examples/java/ProducerIdQuotaManager.java"
        };
        assertEquals(0, ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments));
        try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            example = loader.loadClass("ProducerIdQuotaManager");
        }
    }

    @BeforeEach
    void start() throws Exception {
        Object time = Proxy.newProxyInstance(
                Time.class.getClassLoader(),
                new Class<?>[] {Time.class},
                (proxy, method, arguments) -> method.getName().equals("nanoseconds") ? nowNs : nowNs / 1_000_000);
        manager = (AutoCloseable)
                example.getConstructor(Metrics.class, Time.class).newInstance(metrics, time);
    }

    @AfterEach
    void close() throws Exception {
        manager.close();
        assertEquals(Map.of(), gauges());
        metrics.close();
    }

    @Test
    void a_new_id_beyond_the_quota_is_throttled_until_there_is_a_token() throws Exception {
        call("updateDefaultQuota", OptionalDouble.of(2));
        assertEquals(2, passing("alice"));
        assertEquals(0, call("record", "alice", 0L), "a known ID");
        assertTrue((int) call("record", "alice", -1L) > 0);
        advance(31 * MINUTE_MS);
        assertEquals(1, passing("alice"));
    }

    @Test
    void quotas_change_while_it_runs() throws Exception {
        assertEquals(TRIES, passing("alice"));
        call("updateDefaultQuota", OptionalDouble.of(2));
        call("updateQuota", "bob", OptionalDouble.of(5));
        assertEquals(2, passing("alice"));
        assertEquals(5, passing("bob"));

        call("updateQuota", "alice", OptionalDouble.of(8));
        call("updateQuota", "bob", OptionalDouble.empty());
        advance(61 * MINUTE_MS);
        assertEquals(8, passing("alice"));
        assertEquals(2, passing("bob"));

        call("updateDefaultQuota", OptionalDouble.empty());
        assertEquals(0, passing("alice"));
        assertEquals(TRIES, passing("bob"));
    }

    @Test
    void a_gauge_keeps_no_user_alive_and_leaves_with_its_user() throws Exception {
        passing("alice");
        assertEquals(Map.of("alice", (double) TRIES), gauges());
        for (int minute = 0; minute < 120; minute++) {
            advance(MINUTE_MS);
            call("record", "bob", 7L);
            call("sweep");
            assertTrue(gauges().containsKey("bob"));
        }
        assertEquals(Map.of("bob", 0.0), gauges());

        passing("alice");
        assertEquals((double) TRIES, gauges().get("alice"));
    }

    /** Brings {@link #TRIES} new producer IDs, and returns how many of them pass. */
    private int passing(String user) throws Exception {
        int passed = 0;
        for (int i = 0; i < TRIES; i++) {
            passed += call("record", user, nextId++).equals(0) ? 1 : 0;
        }
        return passed;
    }

    /** Reads each user's gauge. */
    private Map<String, Object> gauges() {
        return metrics.metrics().values().stream()
                .filter(metric -> metric.metricName().group().equals("ProducerIds"))
                .collect(Collectors.toMap(
                        metric -> metric.metricName().tags().get("user"), metric -> metric.metricValue()));
    }

    private void advance(long ms) {
        nowNs += TimeUnit.MILLISECONDS.toNanos(ms);
    }

    private Object call(String name, Object... arguments) throws Exception {
        Method method = Stream.of(example.getMethods())
                .filter(candidate -> candidate.getName().equals(name))
                .findFirst()
                .orElseThrow();
        return method.invoke(manager, arguments);
    }
}
