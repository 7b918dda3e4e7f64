package io.tollgate.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The pauses of a broker's collector, from the JVM's log. */
final class GcLog {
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

    long fullCollections() throws IOException {
        String text = Files.readString(file).substring(skipped);
        return text.lines().filter(line -> line.contains("Pause Full")).count();
    }
}
