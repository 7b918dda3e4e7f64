package io.tollgate.kafka.explain.removal;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Counts the producers in each segment of a broker's logs. It keeps its {@link SegmentSample}s, so
 * a later count reads only what is new. The segments are its only source. So the count also holds
 * after a restart or a compaction, and for a leak from before the agent.
 *
 * <p>It reads all of logs up to 64 MiB, and 64 MiB of larger ones. But the stride is at most two
 * bytes for each producer that the caller can allow, so that no single window can decide.
 *
 * <p>Not thread-safe.
 */
final class LogSurvey {
    /** The number of windows beyond which the stride grows. */
    private static final int WINDOWS = 4_096;

    /** A batch takes 68 bytes or more, so a window then stands for a 34th of the limit at most. */
    private static final int MAX_STRIDE_PER_PRODUCER = 2;

    /**
     * One segment of a log.
     *
     * @param producers the estimated number of producers that began to write in it
     * @param writtenMs the wall clock's time of its last change
     */
    record Segment(long baseOffset, long producers, long writtenMs) {}

    /** A segment's file. Its key changes when compaction replaces it. */
    private record FileId(Path path, Object key) {}

    private record Listed(FileId id, long baseOffset, BasicFileAttributes attributes) {}

    private final LongSupplier random;
    private Map<FileId, SegmentSample> samples = new HashMap<>();

    LogSurvey(LongSupplier random) {
        this.random = random;
    }

    /**
     * Returns the segments in each of these logs' directories.
     *
     * @param limit the number of producers with which the caller compares their sum
     * @param pause runs after each segment
     */
    Map<Path, List<Segment>> count(List<Path> directories, long limit, Runnable pause) throws IOException {
        // The first pass can take minutes, in which compaction moves batches into new files.
        countOnce(directories, limit, pause);
        return countOnce(directories, limit, pause);
    }

    private Map<Path, List<Segment>> countOnce(List<Path> directories, long limit, Runnable pause) throws IOException {
        Map<Path, List<Listed>> files = new HashMap<>();
        for (Path directory : directories) {
            files.put(directory, list(directory));
        }
        List<Listed> all = files.values().stream().flatMap(List::stream).toList();
        long bytes = all.stream().mapToLong(file -> file.attributes.size()).sum();
        long stride = Math.max(SegmentSample.WINDOW_BYTES, Math.min(bytes / WINDOWS, MAX_STRIDE_PER_PRODUCER * limit));
        keepSamplesOf(all);
        Map<Path, List<Segment>> counted = new HashMap<>();
        for (Map.Entry<Path, List<Listed>> log : files.entrySet()) {
            List<Segment> segments = new ArrayList<>();
            for (Listed file : log.getValue()) {
                long writtenMs = file.attributes.lastModifiedTime().toMillis();
                segments.add(new Segment(file.baseOffset, producersIn(file, stride), writtenMs));
                pause.run();
            }
            counted.put(log.getKey(), segments);
        }
        return counted;
    }

    private void keepSamplesOf(List<Listed> files) {
        Map<FileId, SegmentSample> kept = new HashMap<>();
        for (Listed file : files) {
            SegmentSample sample = samples.get(file.id);
            if (sample != null && !sample.isBeyond(file.attributes.size())) {
                kept.put(file.id, sample);
            }
        }
        samples = kept;
    }

    private long producersIn(Listed file, long stride) throws IOException {
        // The sample is missing while it reads, so that one that has failed is not used again.
        SegmentSample sample = Objects.requireNonNullElseGet(
                samples.remove(file.id), () -> new SegmentSample(file.baseOffset, stride, random.getAsLong()));
        try {
            sample.readUpTo(file.id.path, file.attributes.size());
        } catch (NoSuchFileException e) {
            // Kafka has deleted the segment since it was listed.
            return sample.producers();
        }
        samples.put(file.id, sample);
        return sample.producers();
    }

    private static List<Listed> list(Path directory) throws IOException {
        List<Listed> files = new ArrayList<>();
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(directory, "?".repeat(20) + ".log")) {
            for (Path path : segments) {
                add(path, files);
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        } catch (NoSuchFileException e) {
            // Kafka has renamed the directory, to delete it.
        }
        return files;
    }

    private static void add(Path path, List<Listed> files) throws IOException {
        try {
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            long baseOffset = Long.parseLong(path.getFileName().toString().replace(".log", ""));
            files.add(new Listed(new FileId(path, attributes.fileKey()), baseOffset, attributes));
        } catch (NoSuchFileException | NumberFormatException e) {
            // Kafka has just deleted the file, or it is no segment.
        }
    }
}
