package io.tollgate.kafka.keep.disk;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a broker's stored state needs the agent for. A broker that needs it for anything has the file
 * {@value #FILE} in each log directory. Version 1 of that file has these three lines, in ASCII:
 *
 * <pre>
 * version=1
 * entries=true
 * ids.heap.bytes=402653184
 * </pre>
 *
 * @param entries whether the broker has packed entries, and is beyond the stock limit
 * @param idHeapBytes the maximum heap that the broker needs if it cannot pack its transactional IDs.
 *     It is 0 if the broker's own heap is enough
 */
public record Needs(boolean entries, long idHeapBytes) {
    /** The file's name. The class {@code Launcher} has it, too. */
    public static final String FILE = "tollgate.required";

    public static final Needs NONE = new Needs(false, 0);

    /** What a file stands for that is damaged, or from a newer release. */
    public static final Needs UNKNOWN = new Needs(true, Long.MAX_VALUE);

    private static final Pattern CONTENT =
            Pattern.compile("version=1\nentries=(true|false)\nids\\.heap\\.bytes=(\\d{1,19})\n");

    private static final int MAX_FILE_BYTES = 256;

    /** Returns all that this or the other needs. */
    public Needs max(Needs other) {
        return new Needs(entries || other.entries, Math.max(idHeapBytes, other.idHeapBytes));
    }

    /** Returns what both this and the other need. */
    Needs min(Needs other) {
        return new Needs(entries && other.entries, Math.min(idHeapBytes, other.idHeapBytes));
    }

    /** Reads the file in one of Kafka's {@code log.dirs}. */
    public static Needs read(Path disk) {
        Path file = disk.resolve(FILE);
        if (!Files.exists(file)) {
            return NONE;
        }
        try (InputStream in = Files.newInputStream(file)) {
            Matcher content = CONTENT.matcher(new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.US_ASCII));
            return content.matches()
                    ? new Needs(Boolean.parseBoolean(content.group(1)), Long.parseLong(content.group(2)))
                    : UNKNOWN;
        } catch (IOException | NumberFormatException e) {
            return UNKNOWN;
        }
    }

    /** Replaces the file in one step, or deletes it if nothing is needed. */
    void write(Path disk) throws IOException {
        Path file = disk.resolve(FILE);
        if (equals(NONE)) {
            Files.deleteIfExists(file);
            return;
        }
        Path temporary = disk.resolve(FILE + ".tmp");
        String content = "version=1\nentries=" + entries + "\nids.heap.bytes=" + idHeapBytes + "\n";
        Files.writeString(temporary, content, CREATE, WRITE, TRUNCATE_EXISTING, SYNC);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(disk)) {
            directory.force(true);
        }
    }
}
