package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out after each step which producers the guarded twin has forgotten. Each loss needs a cause
 * that the manual names, a line in the log, and its count.
 */
final class Losses {
    private static final Pattern LOST =
            Pattern.compile("Tollgate has lost packed producers of (\\S+): it cannot use (\\S+),"
                    + " .* (\\d+) other entries.* offset (\\d+)");

    private static final int OPEN_TRANSACTION_BYTES = 600;

    private final Twins twins;
    private final List<Partition> partitions;
    // Of the agent's current run:
    private long counted;

    Losses(Twins twins, List<Partition> partitions) {
        this.twins = twins;
        this.partitions = partitions;
    }

    void agentStarts() {
        counted = 0;
    }

    /** Kafka alone loads only its own part of a split snapshot. */
    void findWithoutAgent() {
        for (Partition partition : partitions) {
            for (SnapshotCopy loaded : twins.guardedDisk.loaded) {
                if (loaded.path().startsWith(partition.guardedFolder)) {
                    leftOut(partition, Partition.offsetOf(loaded.path())).forEach(partition::forgotten);
                }
            }
        }
    }

    void find(Agent agent, List<String> lines, Harm harm) throws IOException {
        List<Matcher> lostFiles =
                lines.stream().map(LOST::matcher).filter(Matcher::matches).toList();
        long inFiles = lostFiles.stream()
                .mapToLong(lost -> Long.parseLong(lost.group(3)))
                .sum();
        long forHeap = agent.forgotten() - counted - inFiles;
        counted = agent.forgotten();
        // First, because a recovery may forget entries before it writes the snapshot that it loads.
        Map<String, Set<Long>> removed = agent.takeRemoved();
        if (forHeap != 0) {
            harm.checkForgetting(removed, twins.guardedDisk.isLoading);
            forgottenForHeap(removed, forHeap, harm.leastBudgetBytes());
        }
        for (Matcher lost : lostFiles) {
            lostFile(
                    named(lost.group(1)),
                    Path.of(lost.group(2)),
                    Long.parseLong(lost.group(4)),
                    Long.parseLong(lost.group(3)));
        }
    }

    private void lostFile(Partition partition, Path file, long offset, long count) throws IOException {
        if (twins.guardedDisk.harmed.contains(partition.guardedFolder)
                || wasOnlyUnsyncedCopy(partition, file, offset)) {
            List<Set<Long>> leftOut = leftOut(partition, offset);
            checkCount(
                    leftOut.stream()
                            .mapToLong(ids -> withoutGap(partition, ids))
                            .min()
                            .orElseThrow(),
                    count);
            leftOut.forEach(partition::forgotten);
        } else if (!twins.guardedDisk.torn.contains(file)) {
            throw new AssertionError("the agent misses a file, although the disk has had no such error");
        }
        // Kafka may load a torn file to rebuild an index. That excuses nobody, because the recovery
        // then begins at an older snapshot.
    }

    /**
     * Retention has deleted the older segments before Kafka's flush, and then the power has failed.
     * That can cost the stock twin the same entries, because its snapshot had no sync either.
     */
    private boolean wasOnlyUnsyncedCopy(Partition partition, Path file, long offset) throws IOException {
        return twins.guardedDisk.torn.contains(file)
                && twins.stockDisk.torn.contains(Partition.snapshot(partition.stockFolder, offset))
                && Partition.files(partition.guardedFolder, Disk::isSegment).stream()
                        .allMatch(segment -> Partition.offsetOf(segment) >= offset);
    }

    /**
     * The producers that the stock twin has loaded from this snapshot, and the other one's lacks. A
     * recovery may write a snapshot anew, so each version gives a set.
     */
    private List<Set<Long>> leftOut(Partition partition, long offset) {
        List<Set<Long>> leftOut = new ArrayList<>();
        for (SnapshotCopy whole : versions(twins.stockDisk.loaded, partition.stockFolder, offset)) {
            for (SnapshotCopy own : versions(twins.guardedDisk.opened, partition.guardedFolder, offset)) {
                if (own.isSplit()) {
                    Set<Long> ids = whole.producerIds();
                    ids.removeAll(own.producerIds());
                    leftOut.add(ids);
                }
            }
        }
        return leftOut;
    }

    private static List<SnapshotCopy> versions(List<SnapshotCopy> copies, Path folder, long offset) {
        Path path = Partition.snapshot(folder, offset);
        return copies.stream()
                .filter(copy -> copy.path().equals(path) && copy.isIntact())
                .distinct()
                .toList();
    }

    private void forgottenForHeap(Map<String, Set<Long>> removed, long count, long budgetBytes) {
        long livingBytes = partitions.stream()
                .mapToLong(one -> one.histories.livingBytes(one.clients.areOdd))
                .sum();
        long openBytes = OPEN_TRANSACTION_BYTES
                * partitions.stream().mapToLong(one -> one.histories.mostOpen()).sum();
        // As heap.md says: one budget, or what fixed state leaves just below step 2, or an eighth.
        long roomBytes = Math.max(budgetBytes / 8, Math.min(budgetBytes, budgetBytes * 31 / 16 - openBytes));
        if (livingBytes <= roomBytes) {
            throw new AssertionError(
                    "the agent has forgotten entries, although those that have not expired take at most " + livingBytes
                            + " bytes of a room of " + roomBytes);
        }
        checkCount(
                removed.entrySet().stream()
                        .mapToLong(one -> withoutGap(named(one.getKey()), one.getValue()))
                        .sum(),
                count);
        removed.forEach((name, ids) -> named(name).forgotten(ids));
    }

    private static long withoutGap(Partition partition, Set<Long> producerIds) {
        return producerIds.stream()
                .filter(id -> !partition.histories.hasGap(id))
                .count();
    }

    private static void checkCount(long least, long count) {
        if (count < least) {
            throw new AssertionError("the agent counts " + count + " of at least " + least + " forgotten entries");
        }
    }

    private Partition named(String name) {
        return partitions.stream()
                .filter(one -> one.name.equals(name))
                .findAny()
                .orElseThrow();
    }
}
