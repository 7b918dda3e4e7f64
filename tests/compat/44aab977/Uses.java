import io.tollgate.KeyLimiter;
import io.tollgate.KeyLimiter.Reason;
import io.tollgate.KeyLimiter.Result;
import io.tollgate.LayeredBloomFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;

/**
 * Uses what is new in io.tollgate. Prints a line for each use: "+ use", or "- use" if the answer is
 * wrong. A use is a lambda, so that a method that is gone breaks only its own line.
 */
public final class Uses {
    static final byte[] SEVEN = {'7'};
    static List<String> source;
    static Instant now = Instant.EPOCH;

    static void use(Callable<Boolean> use) {
        String line = source.get(new Throwable().getStackTrace()[1].getLineNumber() - 1).strip();
        try {
            System.out.println((use.call() ? "+ " : "- ") + line);
        } catch (Exception | LinkageError broken) {
            System.out.println("- " + line + " // " + broken);
        }
    }

    static boolean fails(Class<? extends Exception> expected, Callable<?> call) {
        try {
            call.call();
            return false;
        } catch (Exception thrown) {
            return expected.isInstance(thrown);
        }
    }

    static void filter() {
        use(() -> LayeredBloomFilter.create(1000, Duration.ofHours(1), 0.001).insert(1));
        use(() -> fails(IllegalArgumentException.class, () -> LayeredBloomFilter.create(0, Duration.ofHours(1), 0.001)));
        LayeredBloomFilter.Builder builder = LayeredBloomFilter.builder(1000, Duration.ofMinutes(3), 0.000001);
        LayeredBloomFilter seen = builder.maxMemoryBytes(1 << 20).clock(() -> now).build();
        try (seen) {
            use(() -> seen.insert("7") && !seen.insert(SEVEN) && seen.contains(SEVEN) && !seen.contains(7));
            use(() -> seen.memoryBytes() > 0 && seen.lostKeys() == 0);
            now = now.plus(Duration.ofMinutes(3));
            use(() -> seen.contains("7"));
            now = now.plus(Duration.ofMinutes(1));
            use(() -> !seen.contains("7"));
        }
        use(() -> fails(IllegalStateException.class, () -> seen.insert(1)));
    }

    static void limiter() throws IOException {
        use(() -> List.of(Reason.values()).subList(0, 5).equals(List.of(Reason.NONE, Reason.QUOTA, Reason.KEY_LIMIT, Reason.MEMORY, Reason.TOO_MANY_TENANTS)));
        use(() -> fails(IllegalArgumentException.class, () -> KeyLimiter.builder().build()));
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(1).window(Duration.ofMinutes(30)).maxTenants(2).maxMemoryBytes(1 << 20);
        KeyLimiter devices = builder.build();
        try (devices) {
            use(() -> devices.check("7", "7").isAllowed() && devices.forget(SEVEN, SEVEN));
            use(() -> devices.check("7", SEVEN).isAllowed() && devices.forget(SEVEN, "7"));
            use(() -> devices.check("7", 7).isAllowed() && devices.forget(SEVEN, 7));
            use(() -> devices.check(SEVEN, "7").isAllowed() && devices.forget("7", SEVEN));
            use(() -> devices.check(SEVEN, SEVEN).isAllowed() && devices.forget("7", "7"));
            use(() -> devices.check(SEVEN, 7).isAllowed() && devices.forget("7", 7));
            use(() -> devices.check(7, "7").isAllowed() && devices.forget(7, SEVEN));
            use(() -> devices.check(7, SEVEN).isAllowed() && devices.forget(7, "7"));
            use(() -> devices.check(7, 1).retryAfter().isZero() && devices.check(7, 2).reason() == Reason.KEY_LIMIT && !devices.forget(7, 2));
            use(() -> devices.check("bob", 1).equals(new Result(Reason.TOO_MANY_TENANTS, Duration.ofMinutes(10))));
            use(() -> devices.tenants() == 2 && devices.refusedForRoom() == 1 && devices.memoryBytes() > 0);

            use(() -> builder.restore(devices.snapshot()).forget(7, 1));
            use(() -> fails(IOException.class, () -> builder.restore(SEVEN)));
            devices.save(Path.of("java.saved"));
            use(() -> builder.restoreFile(Path.of("java.saved")).forget(7, 1));
            use(() -> builder.restoreFile(Path.of("missing")).tenants() == 0);
        }
        use(() -> fails(IllegalStateException.class, () -> devices.check(7, 1)));
    }

    /** limiter.c says what the file holds. */
    static void storedFile() throws IOException {
        now = Instant.ofEpochMilli(1796004202000L);
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(2000).quota(3600, 1).clock(() -> now);
        byte[] binary = {-1, 0};
        try (KeyLimiter stored = builder.restoreFile(Path.of("limiter.tollgate"))) {
            use(() -> stored.tenants() == 7 && stored.tenantsLeftOut() == 0);
            use(() -> stored.check("full", 2000).reason() == Reason.KEY_LIMIT);
            use(() -> LongStream.range(0, 2000).allMatch(key -> stored.check("full", key).isAllowed()));
            use(() -> LongStream.range(0, 100).filter(key -> stored.check("spent", key).isAllowed()).count() == 7);
            use(() -> stored.check("spent", 100).reason() == Reason.QUOTA);
            use(() -> stored.forget(-7, "phone") && stored.forget("zo\u00eb", "cl\u00e9") && stored.forget(binary, binary));
            use(() -> stored.forget("x".repeat(64), 1) && stored.forget("x".repeat(65), -1));
        }
        now = now.plus(Duration.ofMinutes(55));
        try (KeyLimiter aged = builder.restoreFile(Path.of("limiter.tollgate"))) {
            use(() -> LongStream.range(0, 2000).allMatch(key -> aged.forget("full", key) == (key >= 1000)));
        }
    }

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        filter();
        limiter();
        storedFile();
    }
}
