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
 * that the manual names, a log message, and its count.
 */
final class Losses {
    private static final Pattern LOST =
            Pattern.compile("Tollgate has lost packed producers of (\\S+): it cannot use (\\S+),"
                    + " .* (\\d+) other entries.* offset (\\d+)");

    /** Each of these alone can cost a file. */
    private static final List<Excuse> CAUSES = List.of(
            Excuse.FAILED_READ, Excuse.DAMAGED_FILE, Excuse.FULL_DISK, Excuse.ERROR_IN_SWAP, Excuse.SWAP_WITHOUT_AGENT);

    private final Twins twins;
    private final List<Partition> partitions;
    private final Thresholds thresholds;
    // Of the agent's current run:
    private long counted;
    private long countedEarly;

    Losses(Twins twins, List<Partition> partitions) {
        this.twins = twins;
        this.partitions = partitions;
        thresholds = new Thresholds(partitions, twins.excuses);
    }

    void agentStarts() {
        counted = 0;
        countedEarly = 0;
    }

    /** Kafka alone loads only its own part of a split snapshot. */
    void findWithoutAgent(Partition partition, Excuse excuse) {
        for (SnapshotCopy loaded : twins.guardedDisk.loaded) {
            if (loaded.path().startsWith(partition.guardedFolder)) {
                for (Set<Long> ids : leftOut(partition, Partition.offsetOf(loaded.path()))) {
                    twins.excuses.use(excuse);
                    partition.lostFile(ids);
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
        boolean wereActive = agent.forgottenEarly() > countedEarly;
        countedEarly = agent.forgottenEarly();
        // First, because a recovery may forget entries before it writes the snapshot that it loads.
        Agent.Removed removed = agent.takeRemoved();
        if (forHeap != 0) {
            harm.checkForgetting(
                    removed.ids(),
                    (name, id) -> named(name).histories.hasExpiredBatch(id),
                    twins.guardedDisk.isLoading,
                    wereActive);
            thresholds.check(removed.maxPackedBytes(), harm.budgetBytes(), wereActive);
            forgottenForHeap(removed.ids(), forHeap);
            twins.excuses.useIf(!lostFiles.isEmpty(), Excuse.LOSS_AFTER_FORGETTING);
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
        if (isExcused(partition, file, offset)) {
            List<Set<Long>> leftOut = leftOut(partition, offset);
            boolean isOfOneTwin = versions(twins.stockDisk.loaded, partition.stockFolder, offset)
                    .isEmpty();
            if (twins.excuses.useIf(isOfOneTwin, Excuse.INDEX_OF_ONE_TWIN)) {
                return;
            }
            checkCount(
                    leftOut.stream()
                            .mapToLong(ids -> withoutGap(partition, ids))
                            .min()
                            .orElseThrow(),
                    count);
            leftOut.forEach(partition::lostFile);
        } else if (!twins.excuses.useIf(twins.guardedDisk.wasTorn(file), Excuse.TORN_FILE)) {
            throw new AssertionError("the agent misses " + file + ", although no error has hit that file");
        }
        // Kafka may load a torn file to rebuild an index. That excuses nobody, because the recovery
        // then begins at an older snapshot.
    }

    private boolean isExcused(Partition partition, Path file, long offset) throws IOException {
        Disk disk = twins.guardedDisk;
        for (Excuse cause : CAUSES) {
            if (twins.excuses.useIf(disk.harmed.has(file, cause), cause)) {
                return true;
            }
        }
        boolean isTornAfterError = disk.wasTorn(file) && disk.harmed.has(file, Excuse.FAILED_SYNC);
        return twins.excuses.useIf(isTornAfterError, Excuse.FAILED_SYNC)
                || twins.excuses.useIf(wasOnlyUnsyncedCopy(partition, file, offset), Excuse.ONLY_UNSYNCED_COPY);
    }

    /**
     * Retention has deleted the older segments before Kafka's flush, and then the power has failed.
     * That can cost the stock twin the same entries, because its snapshot had no sync either.
     */
    private boolean wasOnlyUnsyncedCopy(Partition partition, Path file, long offset) throws IOException {
        return twins.guardedDisk.wasTorn(file)
                && twins.stockDisk.wasTorn(Partition.snapshot(partition.stockFolder, offset))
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

    private void forgottenForHeap(Map<String, Set<Long>> removed, long count) {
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

    private static void checkCount(long min, long count) {
        if (count < min) {
            throw new AssertionError("the agent counts " + count + " of at least " + min + " forgotten entries");
        }
    }

    private Partition named(String name) {
        return partitions.stream()
                .filter(one -> one.name.equals(name))
                .findAny()
                .orElseThrow();
    }
}
