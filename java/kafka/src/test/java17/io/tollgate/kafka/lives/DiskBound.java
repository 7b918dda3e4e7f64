package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;

/**
 * Holds one partition's files to docs/heap.md: their size follows the entries and not the segments,
 * and no single file holds all of the partition's past. It uses no code of the agent.
 *
 * <p>The files are <i>settled</i> when the agent has cleaned them on a sound disk. A later snapshot
 * may add one more copy until then.
 */
public final class DiskBound {
    /** The bound, as a multiple of the packed size. */
    public static final int COPIES = 4;

    /** The packed size that {@code tollgate size} assumes for an entry. */
    public static final int BYTES_OF_ENTRY = 16;

    /** The link of a shrunk snapshot, the header of its packed file, and that of one block. */
    private static final int BYTES_OF_SEGMENT = 56 + PackedCopy.HEADER_BYTES + 64;

    /** What an older file keeps of a producer that has written again since. */
    private static final int BYTES_OF_RETURN = 24;

    /** The two newest snapshots, and the one at the stored recovery point. */
    private static final int LARGE_SNAPSHOTS = 3;

    private final Twins twins;
    private final Partition partition;

    /** The size of the largest full file so far. */
    private long packedBytes;

    private long mostEntries;

    private final Set<SnapshotCopy> settled = new HashSet<>();
    private boolean hasFallback;

    DiskBound(Twins twins, Partition partition) {
        this.twins = twins;
        this.partition = partition;
    }

    /** Whether the latest cleaning has left a snapshot that does not need the newest file. */
    boolean hasFallback() {
        return hasFallback;
    }

    /**
     * Call it after each step with the agent.
     *
     * @param isSettled whether the agent has just cleaned these files on a sound disk
     */
    void check(boolean isSettled) throws Exception {
        mostEntries = Math.max(mostEntries, partition.guarded.entryCount());
        List<PackedCopy> files = new ArrayList<>();
        for (Path file : Partition.files(partition.guardedFolder, Disk::isPacked)) {
            files.add(PackedCopy.of(file));
        }
        hasFallback = false;
        if (files.isEmpty()) {
            checkBytes(files);
            return;
        }
        List<SnapshotCopy> snapshots = new ArrayList<>();
        for (Path file : Partition.files(partition.guardedFolder, Disk::isSnapshot)) {
            snapshots.add(SnapshotCopy.of(file));
        }
        files.stream().filter(PackedCopy::isFull).forEach(this::measure);
        if (files.stream().anyMatch(twins.guardedDisk::isHarmed)) {
            // The agent deletes nothing that a damaged file may need.
            settled.clear();
            return;
        }
        if (isSettled) {
            List<SnapshotCopy> withFiles = snapshots.stream()
                    .filter(snapshot -> fileOf(snapshot, files) != null)
                    .toList();
            settled.clear();
            withFiles.stream()
                    .filter(snapshot ->
                            twins.guardedDisk.isSynced(fileOf(snapshot, files).path()))
                    .forEach(settled::add);
            checkSettled(snapshots, files);
        }
        checkBytes(files);
    }

    private void measure(PackedCopy full) {
        packedBytes = Math.max(packedBytes, full.bytes().limit());
    }

    private static PackedCopy fileOf(SnapshotCopy snapshot, List<PackedCopy> files) {
        return snapshot.isSplit() ? find(snapshot.offset(), snapshot.numberOfFile(), files) : null;
    }

    private static PackedCopy find(long offset, int number, List<PackedCopy> files) {
        return files.stream()
                .filter(file ->
                        Partition.offsetOf(file.path()) == offset && file.hasHeader() && file.number() == number)
                .findAny()
                .orElse(null);
    }

    /** Returns the end of a snapshot's chain, or null if a file of it is missing. */
    private static PackedCopy lastBaseOf(SnapshotCopy snapshot, List<PackedCopy> files) {
        PackedCopy file = fileOf(snapshot, files);
        while (file != null && file.baseOffset() >= 0) {
            file = find(file.baseOffset(), file.baseNumber(), files);
        }
        return file;
    }

    private void checkSettled(List<SnapshotCopy> snapshots, List<PackedCopy> files) throws IOException {
        List<SnapshotCopy> full = snapshots.stream()
                .filter(snapshot ->
                        settled.contains(snapshot) && fileOf(snapshot, files).isFull())
                .toList();
        require(full.size() <= 2, full.size() + " full files");
        long large = settled.stream().filter(SnapshotCopy::hasClosedEntries).count();
        require(large <= LARGE_SNAPSHOTS, large + " split snapshots that have not shrunk");
        twins.saw("shrunk snapshot", settled.size() > large ? 1 : 0);
        twins.saw("second full file", full.size() == 2 ? 1 : 0);
        if (!full.isEmpty()) {
            checkFallback(full.get(full.size() - 1), snapshots, files);
        }
    }

    private void checkFallback(SnapshotCopy newest, List<SnapshotCopy> snapshots, List<PackedCopy> files)
            throws IOException {
        NavigableSet<Long> segments = Partition.segments(partition.guardedFolder);
        Long secondSegment = segments.higher(segments.first());
        List<SnapshotCopy> older = snapshots.stream()
                .filter(one -> secondSegment != null && one.offset() >= secondSegment && one.offset() < newest.offset())
                .filter(one -> one.isIntact() && (!one.isSplit() || lastBaseOf(one, files) != null))
                .toList();
        hasFallback = older.stream().anyMatch(one -> lastBaseOf(one, files) != fileOf(newest, files));
        require(hasFallback || older.isEmpty(), "only snapshots that need the file of " + newest.path());
    }

    /** The settled files may take three copies, and four together with the store. */
    private void checkBytes(List<PackedCopy> files) throws Exception {
        List<SnapshotCopy> present = new ArrayList<>();
        for (SnapshotCopy snapshot : settled) {
            if (Files.exists(snapshot.path()) && fileOf(snapshot, files) != null) {
                present.add(snapshot);
            }
        }
        long bytes = present.stream()
                        .mapToLong(snapshot -> fileOf(snapshot, files).bytes().limit())
                        .sum()
                + present.stream()
                        .map(SnapshotCopy::bytesBesideOpenTransactions)
                        .sorted((one, other) -> Long.compare(other, one))
                        .skip(LARGE_SNAPSHOTS)
                        .reduce(0L, Long::sum);
        bytes -= (long) present.size() * BYTES_OF_SEGMENT + partition.histories.returns() * BYTES_OF_RETURN;
        require(bytes <= (COPIES - 1) * packedBytes, bytes + " bytes in files, for a packed size of " + packedBytes);
        // The store may have grown since the largest file.
        long allBytes = Math.max(0, bytes) + partition.guarded.storeBytes();
        long peakBytes = Math.max(packedBytes, mostEntries * BYTES_OF_ENTRY);
        require(allBytes <= COPIES * peakBytes, allBytes + " bytes on disk, for a packed size of " + peakBytes);
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(partition.name + " has " + otherwise);
        }
    }
}
