package io.tollgate.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** The pauses of a broker's collector, from the JVM's log. */
final class GcLog {
    private static final Pattern PAUSE = Pattern.compile("Pause .* ([0-9.]+)ms");

    /** @param ms sorted */
    record Pauses(double[] ms, int full) {
        double quantile(double share) {
            return ms[(int) Math.round(share * (ms.length - 1))];
        }
    }

    private final Path file;
    private int skipped;

    GcLog(Path file) {
        this.file = file;
    }

    /** For the broker's command line. */
    String option() {
        return "-Xlog:gc:file=" + file + "::filecount=0";
    }

    void skipToNow() throws IOException {
        skipped = Files.readString(file).length();
    }

    Pauses read() throws IOException {
        String text = Files.readString(file).substring(skipped);
        double[] ms = PAUSE.matcher(text)
                .results()
                .mapToDouble(pause -> Double.parseDouble(pause.group(1)))
                .sorted()
                .toArray();
        long full = text.lines().filter(line -> line.contains("Pause Full")).count();
        return new Pauses(ms, (int) full);
    }
}
