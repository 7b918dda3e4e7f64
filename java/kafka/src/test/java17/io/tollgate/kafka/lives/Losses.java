package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Loads.Attempt;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out after each step which producers a rollback has lost, and which packed files the guarded
 * twin could not use. Each such file needs a cause that the manual names, and a log message. Kafka
 * must keep its snapshot all the same.
 */
final class Losses {
    private static final Pattern LOST = Pattern.compile("Tollgate has lost packed producers of (\\S+): it cannot use"
            + " (\\S+), .*?(?:beginning at offset (\\d+).*|up to (\\d+) other.*)?"
            + " The snapshot is that of offset (\\d+)");
    /** Each of these alone can cost a file. */
    private static final List<Excuse> CAUSES = List.of(
            Excuse.FAILED_READ, Excuse.DAMAGED_FILE, Excuse.ERROR_IN_SWAP, Excuse.SWAP_WITHOUT_AGENT, Excuse.FULL_DISK);

    private final Twins twins;

    Losses(Twins twins) {
        this.twins = twins;
    }

    /** Kafka alone loads only its own part of a split snapshot. */
    void findWithoutAgent(Partition partition, Excuse excuse) {
        for (SnapshotCopy own : loaded(twins.guardedDisk, partition.guardedFolder)) {
            for (SnapshotCopy whole : loaded(twins.stockDisk, partition.stockFolder)) {
                if (own.isSplit() && own.path().endsWith(whole.path().getFileName())) {
                    Set<Long> ids = whole.producerIds();
                    ids.removeAll(own.producerIds());
                    twins.excuses.use(excuse);
                    partition.loadedWithoutAgent(ids);
                }
            }
        }
    }

    /** A recovery may write a snapshot anew, so the list may have several versions of one. */
    private static List<SnapshotCopy> loaded(Disk disk, Path folder) {
        return disk.loads.all().stream()
                .filter(attempt -> attempt.hasSucceeded)
                .map(attempt -> attempt.snapshot)
                .filter(snapshot -> snapshot.path().startsWith(folder))
                .distinct()
                .toList();
    }

    /** Checks the cause of each snapshot that Kafka has discarded because of the agent. */
    void findDiscarded() {
        for (Attempt attempt : twins.guardedDisk.loads.all()) {
            if (attempt.hasFailedForAgent() && !attempt.snapshot.isEmpty()) {
                throw new AssertionError("Kafka discards " + attempt.snapshot.path() + ", which is intact");
            }
            if (attempt.hasFailedForAgent()) {
                checkEmpty(attempt.snapshot.path());
            }
        }
    }

    /** Notes the producers whose expired entries may now be in only one twin's files. */
    void findExpired(List<Partition> partitions) {
        for (Partition one : partitions) {
            if (twins.guardedDisk.hasRewritten(one.guardedFolder)
                    || loaded(twins.guardedDisk, one.guardedFolder).stream().anyMatch(SnapshotCopy::isSplit)) {
                one.histories.noteExpired();
            }
        }
    }

    /** Checks each file that the agent reports as lost, and returns the entries that it counts. */
    long findLostFiles(List<String> lines, List<Partition> partitions) throws Exception {
        long forgotten = 0;
        for (Matcher message :
                lines.stream().map(LOST::matcher).filter(Matcher::matches).toList()) {
            checkLost(Path.of(message.group(2)));
            Partition partition = partitions.stream()
                    .filter(one -> one.name.equals(message.group(1)))
                    .findAny()
                    .orElseThrow();
            boolean isRebuilt = message.group(3) != null;
            if (partition.mustForgetNobody && !isRebuilt) {
                throw new AssertionError("one lost file has cost " + partition.name + " all its snapshots");
            }
            twins.saw(isRebuilt ? "replay from an older snapshot" : "lost file without a fallback", 1);
            twins.saw("replay after a backup or a lost file", partition.mustForgetNobody ? 1 : 0);
            long fromOffset = isRebuilt ? Long.parseLong(message.group(3)) : partition.startOffset();
            endIfTransactionIsGone(partition, Long.parseLong(message.group(5)), fromOffset);
            partition.replayed(fromOffset, isRebuilt);
            long counted = message.group(4) == null ? 0 : Long.parseLong(message.group(4));
            partition.countedAsForgotten(counted);
            forgotten += counted;
        }
        return forgotten;
    }

    private void endIfTransactionIsGone(Partition partition, long snapshotOffset, long fromOffset) throws Exception {
        for (SnapshotCopy snapshot : loaded(twins.guardedDisk, partition.guardedFolder)) {
            Set<Long> gone = snapshot.transactionOffsets();
            gone.removeIf(offset -> offset < fromOffset || snapshot.offset() != snapshotOffset);
            gone.removeAll(partition.batchOffsets());
            if (twins.excuses.useIf(!gone.isEmpty(), Excuse.TRANSACTION_WITHOUT_RECORDS)) {
                throw new Broker.EarlyEnd();
            }
        }
    }

    private void checkEmpty(Path snapshot) {
        Disk disk = twins.guardedDisk;
        boolean hasCause = disk.wasTorn(snapshot)
                || twins.excuses.useIf(disk.harmed.has(snapshot, Excuse.FULL_DISK), Excuse.FULL_DISK);
        if (!hasCause) {
            throw new AssertionError(snapshot + " is empty, although its disk had space");
        }
    }

    private void checkLost(Path file) {
        Disk disk = twins.guardedDisk;
        for (Excuse cause : CAUSES) {
            if (twins.excuses.useIf(disk.harmed.has(file, cause), cause)) {
                return;
            }
        }
        if (!twins.excuses.useIf(disk.wasTorn(file), Excuse.TORN_FILE)) {
            throw new AssertionError("the agent misses " + file + ", although no error has hit that file");
        }
    }
}
