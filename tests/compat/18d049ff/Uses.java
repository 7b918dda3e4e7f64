import io.tollgate.KeyLimiter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.LongStream;

/** Restores the limiter's file. Prints a line for each use: "+ use", or "- use" if the answer is wrong. */
public final class Uses {
    static Instant now = Instant.ofEpochSecond(1_796_004_202);

    static void use(String what, boolean holds) {
        System.out.println((holds ? "+ " : "- ") + what);
    }

    public static void main(String[] arguments) throws IOException {
        KeyLimiter.Builder builder = KeyLimiter.builder().keyLimit(1000).quota(10, 1).maxMemoryBytes(1 << 20);
        try (KeyLimiter stored = builder.clock(() -> now).restoreFile(Path.of("limiter.tollgate"))) {
            use("43 keys are active", LongStream.range(0, 43).allMatch(key -> stored.isActive("own quota", key)));
            use("the default quota has 7 tokens", stored.remaining("own quota") == 7);
            stored.setQuota("own quota", 100, 1);
            use("the own quota has 57 tokens", stored.remaining("own quota") == 57);

            long bytes = stored.memoryBytes();
            LongStream.range(0, 200).forEach(tenant -> stored.setKeyLimit(tenant, 5));
            use("the own limits take the saved memory", stored.memoryBytes() <= bytes);

            now = now.plusSeconds(86_400);
            use("tenants() reads the replaced clock", stored.tenants() == 0);
        }
    }
}
