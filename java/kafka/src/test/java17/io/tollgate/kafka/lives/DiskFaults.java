package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Disk.Call;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** The disk faults of one {@link Life}: calls that fail, a full disk, and damaged files. */
final class DiskFaults {
    private final Twins twins;
    private final Broker broker;
    private final Dice dice;
    private final Random random;

    DiskFaults(Twins twins, Broker broker, Dice dice) {
        this.twins = twins;
        this.broker = broker;
        this.dice = dice;
        random = dice.random;
    }

    /** The error stays armed until the end of a step in which a call has met it. */
    void breakDisk() {
        AtomicInteger left = new AtomicInteger(random.nextInt(dice.oneOf(8, 40)));
        String kind = List.of("one call", "writes", "syncs", "reads", "renames", "deletions")
                .get(random.nextInt(6));
        twins.guardedDisk.fault = call -> switch (kind) {
            case "writes" -> call == Call.WRITE;
            case "syncs" -> call == Call.SYNC;
            case "reads" -> call == Call.READ;
            case "renames" -> call == Call.RENAME;
            case "deletions" -> call == Call.DELETE;
            default -> left.getAndDecrement() == 0;
        };
        broker.tell("disk error", kind);
    }

    /** The error stays armed until a read of the store has met it, or the disk is healed. */
    void breakStore() {
        OpenRuns.Damage kind = OpenRuns.Damage.values()[random.nextInt(OpenRuns.Damage.values().length)];
        int afterReads = random.nextInt(dice.oneOf(1, 8, 60));
        twins.guardedDisk.runs.breakRead(kind, afterReads);
        broker.tell("store error", kind + " after " + afterReads + " reads");
    }

    /** The store can write nothing until the disk is healed. */
    void blockStore() throws Exception {
        if (dice.chance(50)) {
            fillDisk(random.nextInt(1 << 20));
        } else {
            twins.guardedDisk.fault = call -> call == Call.WRITE;
            broker.tell("disk error", "writes");
        }
    }

    /** It stays that full until the end of a step with a snapshot. */
    void fillDisk(long bytes) throws Exception {
        int logDir = broker.hasTwoDisks && dice.chance(40) ? 1 : 0;
        broker.tell("full disk", bytes + " bytes are free in log directory " + logDir);
        twins.guardedDisk.leaveFree(logDir, bytes);
        twins.stockDisk.leaveFree(logDir, bytes);
    }

    void healDisk() {
        broker.story.add("the disk is well again");
        twins.guardedDisk.heal();
        twins.stockDisk.heal();
    }

    /** Damages Kafka's snapshot or a file of the agent. Call it while the broker is down. */
    void damage(Partition partition) throws Exception {
        partition.mustForgetNobody = false;
        List<Path> files = Partition.files(partition.guardedFolder, Disk::isOfAgent);
        Long latest = Partition.snapshots(partition.stockFolder).pollLast();
        if (latest != null && dice.chance(25)) {
            broker.tell("damaged snapshot", partition.name + " " + latest);
            broker.snapshotIsDamaged(partition);
            for (Path folder : List.of(partition.guardedFolder, partition.stockFolder)) {
                Files.write(Partition.snapshot(folder, latest), new byte[] {1}, StandardOpenOption.APPEND);
            }
        } else if (!files.isEmpty()) {
            Path file = files.get(dice.chance(50) ? files.size() - 1 : random.nextInt(files.size()));
            byte[] bytes = Files.readAllBytes(file);
            broker.tell("damaged file", file);
            twins.guardedDisk.harmed.add(file, Excuse.DAMAGED_FILE);
            if (bytes.length == 0 || dice.chance(30)) {
                twins.guardedDisk.lose(file);
            } else {
                // The sixth byte is the version.
                bytes[Math.min(dice.chance(20) ? 5 : random.nextInt(bytes.length), bytes.length - 1)] ^= 1;
                Files.write(file, bytes);
            }
        }
    }
}
