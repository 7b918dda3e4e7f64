package io.tollgate.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** The pauses of a broker's collector, from the JVM's log. */
final class GcLog {
    private static final Pattern PAUSE = Pattern.compile("Pause .* ([0-9.]+)ms");
    private static final Pattern CPU = Pattern.compile("User=([0-9.]+)s Sys=([0-9.]+)s");

    /** @param ms sorted */
    record Pauses(double[] ms, int full, double cpuS) {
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
        return "-Xlog:gc,gc+cpu:file=" + file + "::filecount=0";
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
        double cpuS = CPU.matcher(text)
                .results()
                .mapToDouble(cpu -> Double.parseDouble(cpu.group(1)) + Double.parseDouble(cpu.group(2)))
                .sum();
        return new Pauses(
                ms,
                (int) text.lines().filter(line -> line.contains("Pause Full")).count(),
                cpuS);
    }
}
