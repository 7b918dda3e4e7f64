import io.tollgate.KeyLimiter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Scanner;

/** Lets each tenant have 1,000 active series, across restarts. Reads `tenant series` lines. */
class Series {
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of("series.tollgate");
        // A damaged file is an error, and stays as it is.
        try (KeyLimiter limiter = KeyLimiter.builder().keyLimit(1_000).restoreFile(file)) {
            int passed = 0;
            int refused = 0;
            Scanner input = new Scanner(System.in, StandardCharsets.UTF_8);
            while (input.hasNext()) {
                String tenant = input.next();
                String series = input.nextLine().strip();
                if (limiter.check(tenant, series).isAllowed()) {
                    passed++;
                } else {
                    refused++;
                }
            }
            System.out.println(passed + " passed, " + refused + " refused");
            limiter.save(file);
        }
    }
}
