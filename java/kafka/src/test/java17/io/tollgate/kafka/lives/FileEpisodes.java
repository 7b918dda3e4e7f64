package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Log.Checkpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The episodes of a {@link Life} that try the agent's files: many rolls, a lost file and a backup.
 * The last two end the broker. If the files had a fallback, its next start may forget nobody.
 */
final class FileEpisodes {
    private final Twins twins;
    private final Broker broker;
    private final LogOperations logs;
    private final Dice dice;
    private final LifeSettings settings;

    FileEpisodes(Twins twins, Broker broker, LogOperations logs, Dice dice, LifeSettings settings) {
        this.twins = twins;
        this.broker = broker;
        this.logs = logs;
        this.dice = dice;
        this.settings = settings;
    }

    void manyRolls(Partition partition) throws Exception {
        flood(partition);
        for (int left = dice.oneOf(6, 16); left > 0; left--) {
            roll(partition);
            if (dice.chance(30)) {
                broker.storeCheckpoints();
            }
        }
    }

    /** The newest file is lost, perhaps after the cleaner has removed the markers in between. */
    void lostFile(Partition partition) throws Exception {
        flood(partition);
        retainLittle(partition);
        if (dice.chance(50)) {
            logs.compactMarkers(partition);
        }
        roll(partition);
        broker.storeCheckpoints();
        boolean hasFallback = partition.bound.hasFallback();
        broker.cleanFiles(new Crash(Integer.MAX_VALUE, null));
        List<Path> files = Partition.files(partition.guardedFolder, Disk::isPacked);
        if (!files.isEmpty()) {
            Path file = files.get(dice.chance(80) ? files.size() - 1 : dice.random.nextInt(files.size()));
            broker.story.add("  " + file);
            twins.guardedDisk.harmed.add(file, Excuse.DAMAGED_FILE);
            twins.guardedDisk.lose(file);
            partition.mustForgetNobody = hasFallback;
        }
    }

    /** The broker is restored from a backup that listed the files before some rolls. */
    void backup(Partition partition) throws Exception {
        flood(partition);
        retainLittle(partition);
        roll(partition);
        broker.storeCheckpoints();
        Checkpoint checkpoint = partition.checkpoint;
        boolean hasFallback = partition.bound.hasFallback();
        Set<Path> listed = Partition.files(partition.guardedFolder, file -> true).stream()
                .map(Path::getFileName)
                .collect(Collectors.toSet());
        for (int left = dice.oneOf(1, 3); left > 0; left--) {
            roll(partition);
        }
        broker.cleanFiles(new Crash(Integer.MAX_VALUE, null));
        for (Path folder : List.of(partition.guardedFolder, partition.stockFolder)) {
            for (Path file : Partition.files(folder, one -> !listed.contains(one.getFileName()))) {
                Disk disk = Disk.of(file);
                disk.harmed.add(file, Excuse.DAMAGED_FILE);
                disk.lose(file);
            }
        }
        partition.checkpoint = checkpoint;
        partition.mustForgetNobody = hasFallback && twins.guardedDisk.isSound();
    }

    private void flood(Partition partition) throws Exception {
        broker.replicate(partition, partition.clients.flood(Math.min(800, 10 * settings.budgetEntries), 0), null);
        broker.tick();
    }

    /** Retention deletes the flood's records, so that no replay could find its producers. */
    private void retainLittle(Partition partition) throws Exception {
        roll(partition);
        logs.retention(partition, partition.stock.endOffset(), null);
        roll(partition);
    }

    /** A few producers write, a segment rolls, and both twins finish their work for it. */
    private void roll(Partition partition) throws Exception {
        broker.replicate(partition, partition.clients.fetched(1 + dice.random.nextInt(8)), null);
        broker.step(partition, Log::roll, null);
        broker.step(partition, Log::runBackground, null);
        broker.cleanFiles(null);
    }
}
