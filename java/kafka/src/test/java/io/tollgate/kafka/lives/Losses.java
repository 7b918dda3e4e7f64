package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Loads.Attempt;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds out after each step which producers a rollback has lost, and which snapshots the guarded
 * twin has discarded. Each discarded snapshot needs a cause that the manual names, and a log
 * message. It excuses no entry: see {@link Loads}.
 */
final class Losses {
    private static final Pattern LOST =
            Pattern.compile("Tollgate has lost packed producers of \\S+: it cannot use (\\S+), .* offset (\\d+)");
    /** Each of these alone can cost a file. */
    private static final List<Excuse> CAUSES =
            List.of(Excuse.FAILED_READ, Excuse.DAMAGED_FILE, Excuse.ERROR_IN_SWAP, Excuse.SWAP_WITHOUT_AGENT);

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
    void findDiscarded(List<String> lines) {
        Disk disk = twins.guardedDisk;
        Iterator<Matcher> messages =
                lines.stream().map(LOST::matcher).filter(Matcher::matches).iterator();
        for (Attempt attempt : disk.loads.all()) {
            Path snapshot = attempt.snapshot.path();
            if (!attempt.hasFailedForAgent()) {
                continue;
            }
            if (attempt.snapshot.isEmpty()) {
                checkEmpty(snapshot);
                continue;
            }
            Matcher message = messages.hasNext() ? messages.next() : null;
            if (message == null || Long.parseLong(message.group(2)) != Partition.offsetOf(snapshot)) {
                throw new AssertionError("Kafka discards " + snapshot + ", and the agent's log does not say why");
            }
            checkLost(Path.of(message.group(1)));
        }
        if (messages.hasNext()) {
            throw new AssertionError(
                    "Kafka has loaded a snapshot although " + messages.next().group(1) + " is lost");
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
