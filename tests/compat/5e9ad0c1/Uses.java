import io.tollgate.KeyLimiter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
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
    static final Instant SAVED = Instant.ofEpochMilli(1_796_004_200_000L);
    static Instant now = SAVED.plusSeconds(2);

    static void use(Callable<Boolean> use) {
        String line = source.get(new Throwable().getStackTrace()[1].getLineNumber() - 1).strip();
        try {
            System.out.println((use.call() ? "+ " : "- ") + line);
        } catch (Exception | LinkageError broken) {
            System.out.println("- " + line + " // " + broken);
        }
    }

    static KeyLimiter.Builder builder() {
        return KeyLimiter.builder().keyLimit(5).quota(4, 1).clock(() -> now);
    }

    static void resetsAndDefaults() {
        try (KeyLimiter limiter = builder().build()) {
            use(() -> limiter.check("acme", "acme").isAllowed() && limiter.check(7, "acme").isAllowed());
            use(() -> limiter.isActive("acme", "acme") && limiter.isActive("acme", ACME) && !limiter.isActive("acme", 1));
            use(() -> limiter.isActive(ACME, "acme") && limiter.isActive(ACME, ACME) && !limiter.isActive(ACME, 1));
            use(() -> limiter.isActive(7, "acme") && limiter.isActive(7, ACME) && !limiter.isActive(7, 1));
            use(() -> { limiter.reset("acme"); return limiter.insert("acme", "acme").isNew(); });
            use(() -> { limiter.reset(ACME); return !limiter.isActive("acme", "acme"); });
            use(() -> { limiter.reset(7); return limiter.remaining(7) == 4; });
            use(() -> { limiter.setDefaultQuota(4, 0.5); return limiter.remaining(7) == 2; });
            use(() -> { limiter.clearDefaultQuota(); return limiter.remaining(7) == 5; });
            use(() -> { limiter.setDefaultKeyLimit(9); return limiter.remaining(7) == 9; });
        }
    }

    /** Whether each tenant has just the keys that are multiples of the step. */
    static boolean hasKeys(KeyLimiter limiter, long step) {
        return LongStream.of(1, 2, 5, 7, 8, 64, 65, 5000)
                .allMatch(tenant -> LongStream.range(0, tenant).allMatch(key -> limiter.isActive(tenant, key) == (key % step == 0)));
    }

    static void storedFile() throws IOException {
        try (KeyLimiter stored = builder().restoreFile(Path.of("limiter.tollgate"))) {
            use(() -> stored.tenants() == 9 && hasKeys(stored, 1));
            use(() -> stored.remaining("spent") == 1 && stored.remaining("reset") == 4);
            now = SAVED.plusSeconds(3600);
            use(() -> hasKeys(stored, 2));
        }
    }

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        resetsAndDefaults();
        storedFile();
    }
}
