import io.tollgate.KeyLimiter;
import io.tollgate.LayeredBloomFilter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;

/**
 * Uses what is new in io.tollgate. Prints a line for each use: "+ use", or "- use" if the answer is
 * wrong. A use is a lambda, so that a method that is gone breaks only its own line.
 */
public final class Uses {
    static final byte[] ACME = {'a', 'c', 'm', 'e'};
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

    static boolean are(boolean[] answers, boolean... expected) {
        return Arrays.equals(answers, expected);
    }

    static long countContained(LayeredBloomFilter filter, long from, long to) {
        return LongStream.range(from, to).filter(filter::contains).count();
    }

    static void filter() throws IOException {
        LayeredBloomFilter.Builder builder = LayeredBloomFilter.builder(300, Duration.ofHours(1), 0.000001);
        try (LayeredBloomFilter seen = builder.build()) {
            use(() -> are(seen.insertMany(List.of("a", "b", "a")), true, true, false));
            use(() -> are(seen.insertMany(new byte[][] {ACME, {'a'}}), true, false));
            use(() -> are(seen.insertMany(new long[] {7, 7}), true, false));
            use(() -> are(seen.containsMany(List.of("acme", "c")), true, false));
            use(() -> are(seen.containsMany(new byte[][] {{'b'}, {'c'}}), true, false));
            use(() -> are(seen.containsMany(new long[] {7, 8}), true, false));
            use(() -> seen.estimatedKeys() == 4);
            use(() -> builder.restore(seen.snapshot()).contains("a"));
            use(() -> fails(IOException.class, () -> builder.restore(ACME)));
            use(() -> fails(IOException.class, () -> { seen.save(Path.of("missing/java.filter")); return null; }));
            use(() -> { seen.save(Path.of("java.filter")); return builder.restoreFile(Path.of("java.filter")).contains(7); });
            use(() -> builder.restoreFile(Path.of("missing.filter")).estimatedKeys() == 0);
        }
    }

    static void tenantLimits() {
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(10).quota(5, 1).clock(() -> now);
        try (KeyLimiter limiter = builder.build()) {
            use(() -> limiter.remaining("acme") == 5 && limiter.remaining(ACME) == 5 && limiter.remaining(7) == 5);
            use(() -> { limiter.setQuota("acme", 8, 1); return limiter.remaining(ACME) == 8; });
            use(() -> { limiter.setQuota(ACME, 9, 1); return limiter.remaining("acme") == 9; });
            use(() -> { limiter.setQuota(7, 8, 1); return limiter.remaining(7) == 8; });
            use(() -> fails(IllegalArgumentException.class, () -> { limiter.setQuota(7, -1, 1); return null; }));
            use(() -> { limiter.clearQuota("acme"); return limiter.remaining(ACME) == 5; });
            use(() -> { limiter.setUnlimited("acme"); return limiter.remaining(ACME) == 10; });
            use(() -> { limiter.clearQuota(ACME); return limiter.remaining("acme") == 5; });
            use(() -> { limiter.clearQuota(7); return limiter.remaining(7) == 5; });
            use(() -> { limiter.setUnlimited(ACME); return limiter.remaining("acme") == 10; });
            use(() -> { limiter.setUnlimited(7); return limiter.remaining(7) == 10; });
            use(() -> { limiter.setKeyLimit("acme", 20); return limiter.remaining(ACME) == 20; });
            use(() -> { limiter.clearKeyLimit("acme"); return limiter.remaining(ACME) == 10; });
            use(() -> { limiter.setKeyLimit(ACME, 30); return limiter.remaining("acme") == 30; });
            use(() -> { limiter.clearKeyLimit(ACME); return limiter.remaining("acme") == 10; });
            use(() -> { limiter.setKeyLimit(7, 20); return limiter.remaining(7) == 20; });
            use(() -> { limiter.clearKeyLimit(7); return limiter.remaining(7) == 10; });
            use(() -> fails(IOException.class, () -> builder.restoreFile(Path.of("filter.tollgate"))));
        }
    }

    static void storedFile() throws IOException {
        Instant saved = Instant.ofEpochMilli(1_796_004_200_000L);
        now = saved.plusSeconds(2);
        LayeredBloomFilter.Builder builder = LayeredBloomFilter.builder(300, Duration.ofHours(1), 0.000001);
        try (LayeredBloomFilter stored = builder.maxMemoryBytes(1 << 20).clock(() -> now).restoreFile(Path.of("filter.tollgate"))) {
            use(() -> countContained(stored, 0, 1100) == 1100 && countContained(stored, 1100, 2000) == 0);
            use(() -> stored.contains(-1) && stored.contains("zo\u00eb") && stored.contains(new byte[] {(byte) 192, 0, 2, 1}));
            use(() -> stored.estimatedKeys() == 1103 && stored.lostKeys() > 100_000);
            now = saved.plus(Duration.ofMinutes(15));
            use(() -> countContained(stored, 0, 32) == 0 && countContained(stored, 32, 1100) == 1068);
            now = saved.plus(Duration.ofMinutes(55));
            use(() -> countContained(stored, 60, 100) == 40 && countContained(stored, 0, 1100) == 140);
        }
    }

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        filter();
        tenantLimits();
        storedFile();
    }
}
