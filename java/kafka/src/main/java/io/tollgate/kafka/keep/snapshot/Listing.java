package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.PackedFile;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The files in a log's directory at one moment. The static methods build and parse the names of
 * Kafka's producer snapshots, and of the agent's <i>packed files</i> ({@link PackedFile}).
 *
 * @param segments the base offsets of the log segments
 * @param snapshots the offsets of the producer snapshots
 * @param packed the paths of the packed files
 * @param unknownSnapshots the paths of the snapshots whose names this Kafka would not give them
 */
public record Listing(
        Path directory,
        NavigableSet<Long> segments,
        NavigableSet<Long> snapshots,
        List<Path> packed,
        List<Path> unknownSnapshots) {
    /**
     * The name of a file while the agent writes it, before an atomic rename. Kafka deletes and
     * renames files by their suffixes, and this suffix is none of Kafka's.
     */
    private static final String TEMPORARY = "tollgate.tmp";

    private static final int OFFSET_DIGITS = 20;
    private static final Pattern NAME =
            Pattern.compile("(0[0-8]\\d{18})(\\.log|\\.snapshot|(-\\p{XDigit}{8})?\\.tollgate)");

    static Listing of(Path directory) throws IOException {
        Listing listing =
                new Listing(directory, new TreeSet<>(), new TreeSet<>(), new ArrayList<>(), new ArrayList<>());
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            files.forEach(listing::add);
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return listing;
    }

    private void add(Path file) {
        Matcher name = NAME.matcher(withAsciiDigits(file.getFileName().toString()));
        String suffix = name.matches() ? name.group(2) : "";
        if (suffix.equals(".log")) {
            segments.add(offsetOf(file));
        } else if (suffix.endsWith(".tollgate")) {
            packed.add(file);
        } else if (suffix.equals(".snapshot") && file.equals(snapshot(directory, offsetOf(file)))) {
            snapshots.add(offsetOf(file));
        } else if (file.toString().endsWith(".snapshot")) {
            unknownSnapshots.add(file);
        }
    }

    private static String withAsciiDigits(String name) {
        StringBuilder ascii = new StringBuilder();
        for (char c : name.toCharArray()) {
            ascii.append(Character.isDigit(c) ? Character.forDigit(Character.digit(c, 10), 10) : c);
        }
        return ascii.toString();
    }

    /**
     * Returns the number of segments that begin at or after the latest snapshot's offset. Without a
     * snapshot, that is all segments.
     */
    int segmentsAfterSnapshots() {
        return snapshots.isEmpty()
                ? segments.size()
                : segments.tailSet(snapshots.last()).size();
    }

    static long offsetOf(Path file) {
        return Long.parseLong(file.getFileName().toString().substring(0, OFFSET_DIGITS));
    }

    /** Returns a snapshot's path. Kafka writes its offset in the digits of the JVM's locale. */
    public static Path snapshot(Path directory, long offset) {
        return directory.resolve(String.format(Locale.getDefault(Locale.Category.FORMAT), "%020d.snapshot", offset));
    }

    public static Path packed(Path directory, long offset) {
        return directory.resolve(String.format(Locale.ROOT, "%020d.tollgate", offset));
    }

    /**
     * Returns a packed file's alternative path, {@code OFFSET-RANDOM.tollgate} instead of {@code
     * OFFSET.tollgate}. RANDOM is the number in the file's ID. A file gets this name to make way
     * for a new file at the same offset. The name also hides it from Kafka, which deletes some
     * files by the offset in their names.
     */
    static Path displaced(Path directory, FileId id) {
        return directory.resolve(String.format(Locale.ROOT, "%020d-%08x.tollgate", id.offset(), id.number()));
    }

    static Path temporary(Path directory) {
        return directory.resolve(TEMPORARY);
    }
}
