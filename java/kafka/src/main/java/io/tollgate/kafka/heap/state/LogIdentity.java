package io.tollgate.kafka.heap.state;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * The topic ID and the latest leader epoch of a log. The agent saves them in an {@link IdleFile},
 * together with offsets of that log. After a restart, they tell whether those offsets still hold
 * the same records, or were truncated and written again.
 *
 * <p>This is Kafka's own rule for replicas that diverge: records that replace truncated ones have a
 * higher leader epoch. Both values come from Kafka's files, because the agent needs them before
 * Kafka has opened the log.
 *
 * <p>The rule fails on a lone broker of Kafka 3, which keeps its leader epochs over a restart. If
 * such a broker replaces records while it runs without the agent, the file makes their producers
 * look idle. So the manual tells operators when to delete the file.
 *
 * @param topicChecksum the CRC-32C of the file that has the topic's ID; 0 if there is no such file
 * @param leaderEpoch the highest in the log's epoch checkpoint; -1 if that is empty
 */
public record LogIdentity(int topicChecksum, int leaderEpoch) {
    private static final String TOPIC_FILE = "partition.metadata";
    private static final String EPOCH_FILE = "leader-epoch-checkpoint";
    /**
     * The maximum number of bytes that are read from {@code partition.metadata}. Kafka writes 43.
     */
    private static final int MAX_TOPIC_FILE_BYTES = 1_024;

    /** Returns the current identity of the log in this directory. */
    public static LogIdentity of(Path directory) throws IOException {
        NavigableMap<Integer, Long> epochs = readEpochs(directory);
        return new LogIdentity(readTopicChecksum(directory), epochs.isEmpty() ? -1 : epochs.lastKey());
    }

    /**
     * Returns the offset from which the log in this directory may no longer be the one that this
     * identity describes. That is where the first later leader epoch begins. It is 0 if the topic
     * was created again, or if no record of this identity's epochs is left.
     */
    public long firstLaterOffset(Path directory) throws IOException {
        NavigableMap<Integer, Long> epochs = readEpochs(directory);
        if (readTopicChecksum(directory) != topicChecksum || epochs.floorKey(leaderEpoch) == null) {
            return 0;
        }
        Map.Entry<Integer, Long> next = epochs.higherEntry(leaderEpoch);
        return next == null ? Long.MAX_VALUE : next.getValue();
    }

    private static int readTopicChecksum(Path directory) throws IOException {
        try (InputStream in = Files.newInputStream(directory.resolve(TOPIC_FILE))) {
            CRC32C checksum = new CRC32C();
            checksum.update(in.readNBytes(MAX_TOPIC_FILE_BYTES));
            return (int) checksum.getValue();
        } catch (NoSuchFileException topicWithoutId) {
            return 0;
        }
    }

    /** Returns the start offset of each epoch. Kafka has all of these in its heap, too. */
    private static NavigableMap<Integer, Long> readEpochs(Path directory) throws IOException {
        Path file = directory.resolve(EPOCH_FILE);
        NavigableMap<Integer, Long> epochs = new TreeMap<>();
        // A line with the version, one with the count, and then one for each epoch.
        try (BufferedReader in = Files.newBufferedReader(file, StandardCharsets.ISO_8859_1)) {
            String version = in.readLine();
            if (version == null) {
                return epochs;
            }
            if (!version.equals("0")) {
                throw new IOException(file + " does not have version 0");
            }
            for (int left = Integer.parseInt(in.readLine()); left > 0; left--) {
                String[] fields = String.valueOf(in.readLine()).split(" ");
                epochs.put(Integer.parseInt(fields[0]), Long.parseLong(fields[1]));
            }
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw new IOException(file + " is damaged", e);
        }
        return epochs;
    }
}
