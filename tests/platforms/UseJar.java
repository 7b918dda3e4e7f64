import io.tollgate.Decision;
import io.tollgate.DispatchEstimator;
import io.tollgate.Gcra;
import io.tollgate.KeyLimiter;
import io.tollgate.LayeredBloomFilter;
import io.tollgate.Principal;
import io.tollgate.TokenBucket;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.WindowedRate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Loads the engine's released jar on this system, and uses each of its types. The release workflow
 * runs this on real machines, and tests/platforms/windows under Wine:
 *
 * <pre>java -cp dist/tollgate-engine-VERSION.jar tests/platforms/UseJar.java</pre>
 */
public final class UseJar {
    private static final String UNPACKED = "tollgate-native-";

    private UseJar() {}

    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0) {
            use(Path.of(arguments[0]));
            return;
        }
        Path folder = Files.createTempDirectory("use jar");
        // Each start saves again, and must remove the library that the one before has left.
        for (int start = 0; start < 3; start++) {
            startJvm(folder);
            List<Path> left = unpacked(folder);
            check(left.size() <= 1, "unpacked libraries pile up: " + left);
            for (Path library : left) {
                Files.setLastModifiedTime(library, FileTime.fromMillis(0));
            }
        }
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
        System.out.println("the jar works on " + System.getProperty("os.name") + ", " + System.getProperty("os.arch"));
    }

    private static void startJvm(Path folder) throws IOException, InterruptedException {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dtollgate.native.tmpdir=" + folder,
                        "-cp",
                        System.getProperty("java.class.path"),
                        Path.of("tests", "platforms", "UseJar.java").toString(),
                        folder.toString())
                .inheritIO()
                .start();
        check(jvm.waitFor() == 0, "a JVM has failed");
    }

    private static List<Path> unpacked(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.getFileName().toString().startsWith(UNPACKED))
                    .toList();
        }
    }

    private static void use(Path folder) throws IOException {
        Path file = folder.resolve("limiter.tollgate");
        boolean isRestart = Files.exists(file);
        try (KeyLimiter limiter = KeyLimiter.builder().keyLimit(1).restoreFile(file)) {
            check(limiter.isActive("acme", "cpu") == isRestart, "a restore knows the saved key");
            check(limiter.check("acme", "cpu").isAllowed(), "the first key passes");
            check(!limiter.check("acme", "disk").isAllowed(), "the second key is refused");
            limiter.save(file);
            limiter.save(file);
        }
        // So many keys need Bloom layers, and so the vector instructions.
        try (LayeredBloomFilter seen = LayeredBloomFilter.create(100_000, Duration.ofHours(1), 0.001)) {
            long newKeys =
                    LongStream.range(0, 100_000).parallel().filter(seen::insert).count();
            check(newKeys > 99_000, "the filter has few false positives");
            check(LongStream.range(0, 100_000).allMatch(seen::contains), "the filter knows its keys");
        }
        try (Tollgate engine =
                Tollgate.create(TollgateConfig.builder().defaultQuota(1, 1).build())) {
            Principal alice = engine.intern("alice", 0);
            check(Decision.isAdmitted(engine.track(alice, 1, 0)), "the engine admits a producer ID");
            check(Decision.isThrottled(engine.track(alice, 2, 0)), "the engine throttles the next one");
        }
        try (WindowedRate rate = WindowedRate.create(WindowedRate.Policy.SLIDING, 2, 1000);
                TokenBucket bytes = TokenBucket.full(30, 60, 0);
                Gcra events = Gcra.full(3600, 1, 0);
                DispatchEstimator estimator = DispatchEstimator.startingAt(true, 10)) {
            rate.record(10, 500);
            check(rate.perSecond(500) == 5, "the rate");
            check(bytes.charge(90, 0) == 1000, "the token bucket");
            check(events.charge(0) == 0 && events.charge(400) == 600, "the bucket for events");
            check(estimator.entriesToRead(100, 100) == 10, "the dispatch estimate");
        }
        try {
            LayeredBloomFilter.create(0, Duration.ofHours(1), 0.001).close();
            check(false, "a wrong setting is refused");
        } catch (IllegalArgumentException refused) {
            check(refused.getMessage().contains("expected_keys"), "the exception names the setting");
        }
    }

    private static void check(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }
}
