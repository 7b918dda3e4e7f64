import io.tollgate.Decision;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;

/** Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines. */
public class Series {
    /** A damaged file is an error, and stays as it is. */
    static Tollgate open(Path file) throws IOException {
        TollgateConfig config = TollgateConfig.builder().defaultKeyLimit(1_000).build();
        if (Files.notExists(file)) {
            return Tollgate.create(config);
        }
        return Tollgate.restoreFile(config, file, nowMs()).engine();
    }

    static long nowMs() {
        return System.currentTimeMillis();
    }

    public static void main(String[] arguments) throws IOException {
        Path file = Path.of("series.tollgate");
        try (Tollgate engine = open(file)) {
            long sweptMs = 0;
            int passed = 0;
            int refused = 0;
            Scanner input = new Scanner(System.in, StandardCharsets.UTF_8);
            while (input.hasNext()) {
                if (Math.abs(nowMs() - sweptMs) >= 900_000) {
                    sweptMs = nowMs();
                    engine.sweep(sweptMs); // idle tenants make room for new ones
                }
                int tenant = engine.intern(input.next(), nowMs());
                long key = engine.keyOf(input.nextLine().strip());
                if (Decision.isThrottled(engine.track(tenant, key, nowMs()))) {
                    refused++;
                } else {
                    passed++;
                }
            }
            System.out.println(passed + " passed, " + refused + " refused");
            engine.writeSnapshot(file, nowMs());
        }
    }
}
