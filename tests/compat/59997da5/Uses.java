import io.tollgate.KeyLimiter;
import io.tollgate.KeyLimiter.Insertion;
import io.tollgate.KeyLimiter.Reason;
import io.tollgate.KeyLimiter.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;

/**
 * Uses what is new in io.tollgate. Prints a line for each use: "+ use", or "- use" if the answer is
 * wrong. A use is a lambda, so that a method that is gone breaks only its own line.
 */
public final class Uses {
    static final byte[] ACME = {'a', 'c', 'm', 'e'};
    static List<String> source;
    static final Instant NOW = Instant.ofEpochMilli(1_796_004_200_000L).plusSeconds(2);

    static void use(Callable<Boolean> use) {
        String line = source.get(new Throwable().getStackTrace()[1].getLineNumber() - 1).strip();
        try {
            System.out.println((use.call() ? "+ " : "- ") + line);
        } catch (Exception | LinkageError broken) {
            System.out.println("- " + line + " // " + broken);
        }
    }

    static boolean wasActive(Insertion insertion) {
        return insertion.result().isAllowed() && !insertion.isNew();
    }

    static void insertAndUsage() {
        try (KeyLimiter limiter = KeyLimiter.builder().keyLimit(10).quota(4, 0.5).clock(() -> NOW).build()) {
            use(() -> limiter.insert("acme", "acme").isNew() && wasActive(limiter.insert("acme", ACME)));
            use(() -> wasActive(limiter.insert(ACME, "acme")) && wasActive(limiter.insert(ACME, ACME)));
            use(() -> limiter.insert("acme", 1).isNew() && wasActive(limiter.insert(ACME, 1)));
            use(() -> limiter.insert(7, "acme").isNew() && wasActive(limiter.insert(7, ACME)) && limiter.insert(7, 1).isNew());
            use(() -> limiter.insert("acme", 3).result().reason() == Reason.QUOTA);
            use(() -> limiter.insert("acme", 3).equals(new Insertion(limiter.check("acme", 3), false)));
            use(() -> limiter.usage("acme").equals(new Usage(2, 10, 0, 3, 4, 0.5)));
            use(() -> limiter.usage(ACME).activeKeys() == 2 && limiter.usage(ACME).refusals() == 3);
            use(() -> limiter.usage(8).keyLimit() == 10 && limiter.usage(8).remaining() == 2);
            use(() -> limiter.usage(8).perHour() == 4 && limiter.usage(8).burst() == 0.5);
            use(() -> limiter.insert(new byte[] {-1}, 1).isNew());
            Map<Object, Usage> listed = new HashMap<>();
            use(() -> { limiter.forEachTenant(listed::put); return listed.size() == 3; });
            use(() -> listed.get("acme").refusals() == 3 && listed.get(7L).activeKeys() == 2 && listed.get(null).activeKeys() == 1);
        }
    }

    static boolean isWhole(KeyLimiter limiter, long tenant) {
        return LongStream.range(0, tenant).allMatch(key -> wasActive(limiter.insert(tenant, key)));
    }

    static void storedFile() throws IOException {
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(1_000_000).maxMemoryBytes(1 << 20).clock(() -> NOW);
        try (KeyLimiter stored = builder.restoreFile(Path.of("limiter.tollgate"))) {
            use(() -> stored.tenants() == 70 && stored.tenantsLeftOut() == 0 && stored.memoryBytes() <= 1 << 20);
            use(() -> LongStream.rangeClosed(1, 65).allMatch(tenant -> isWhole(stored, tenant)));
            use(() -> isWhole(stored, 300) && isWhole(stored, 2000));
            use(() -> stored.forget("flood size", stored.usage("flood").activeKeys()));
            use(() -> LongStream.range(0, stored.usage("flood").activeKeys()).allMatch(key -> wasActive(stored.insert("flood", key))));
            use(() -> { stored.setQuota("own quota", 3600, 1); return stored.remaining("own quota") == 2; });
            use(() -> stored.usage("own quota").refusals() == 3 && Double.isNaN(stored.usage("flood").perHour()));
        }
    }

    public static void main(String[] arguments) throws Exception {
        source = Files.readAllLines(Path.of(arguments[0]));
        insertAndUsage();
        storedFile();
    }
}
