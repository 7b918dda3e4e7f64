package io.tollgate.kafka.lives;

import static io.tollgate.kafka.lives.LogOperations.HOUR_MS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Draws all that happens to a broker from one seed. The seed also draws how often each kind of
 * event comes, and leaves some kinds out, so that rare mixes get lives of their own.
 *
 * <p>This class chooses the events, and starts the broker. {@link LifeSettings} has the config,
 * {@link LogOperations} changes the logs, and {@link DiskFaults} breaks the disk.
 */
final class Life {
    static final int ENTRY_BYTES = 440;

    private static final int STEPS = 40;
    /** The producers whose packed entries take a little less than the smallest budget. */
    private static final int LEAK_WAVE = 700;

    private static final int SPARED_PRODUCERS = 650;

    private enum Event {
        REQUESTS(8),
        FLOOD(5),
        FLOOD_OF_REQUESTS(3),
        LARGE_FLOOD(2),
        LEAK(3),
        RETRIES(4),
        BLOCKED_STORE(1),
        DESCRIPTION(1),
        TIMEOUT(2),
        ROLL(8),
        BACKGROUND(8),
        SNAPSHOT(1),
        FLUSH(1),
        TICK(4),
        QUIET_MINUTES(2),
        EXPIRY(3),
        CLOCK(1),
        QUIET_DAY(2),
        TRUNCATION(4),
        RETENTION(2),
        COMPACTION(1),
        OLD_TRANSACTIONS(1),
        QUICK_ROLLS(2),
        MANY_ROLLS(1),
        LOST_FILE(1),
        BACKUP(1),
        EXPIRATION(2),
        SETTINGS(2),
        STOP(3);

        private final int weight;

        Event(int weight) {
            this.weight = weight;
        }
    }

    private final Twins twins;
    private final Dice dice;
    private final Random random;
    private final LifeSettings settings;
    private final Broker broker;
    private final DiskFaults faults;
    private final LogOperations logs;
    private final FileEpisodes files;
    private final List<Event> events = new ArrayList<>();

    /** Whether the agent hears of stored settings in this run. */
    private boolean isGuarded;

    /** Whether the log directory has failed since the last startup that worked. */
    private boolean hasFailed;

    Life(Twins twins, long seed) throws Exception {
        this.twins = twins;
        dice = new Dice(seed);
        random = dice.random;
        settings = new LifeSettings(dice, twins);
        for (Event event : Event.values()) {
            events.addAll(Collections.nCopies(
                    event.weight * (event.weight > 4 ? dice.oneOf(1, 2) : dice.oneOf(0, 1, 1, 3)), event));
        }
        twins.guardedDisk.clear();
        twins.stockDisk.clear();
        twins.takeLines();
        boolean hasTransactions = random.nextInt(3) > 0;
        twins.saw("life without transactions", hasTransactions ? 0 : 1);
        broker = new Broker(twins, random, 4L * settings.budgetEntries * ENTRY_BYTES, hasTransactions);
        if (settings.staysWithinStockLimit) {
            broker.partitions.forEach(one -> one.clients.limitFloods(this::maxFloodWithinLimit));
        }
        faults = new DiskFaults(twins, broker, dice);
        logs = new LogOperations(twins, broker, dice, settings, faults);
        files = new FileEpisodes(twins, broker, logs, dice, settings);
    }

    /** Leaves space for the requests that follow, and for a stalled high watermark. */
    private int maxFloodWithinLimit() {
        return Math.max(1, broker.stockLimit.spareProducers() - SPARED_PRODUCERS);
    }

    List<String> story() {
        return broker.story;
    }

    void run() throws Exception {
        try {
            if (dice.chance(30)) {
                floodBeforeInstall();
            }
            for (int step = 0; step < STEPS; step++) {
                broker.setClock(broker.nowMs() + random.nextLong(HOUR_MS / 4));
                Crash crash = dice.chance(settings.crashes)
                        ? new Crash(random.nextInt(dice.oneOf(4, 16)), dice.chance(75) ? random.nextLong() : null)
                        : null;
                if (crash != null) {
                    broker.tell("crash", crash);
                }
                if (twins.guardedDisk.fault == null && dice.chance(settings.diskErrors)) {
                    faults.breakDisk();
                }
                if (dice.chance(settings.storeErrors)) {
                    faults.breakStore();
                }
                if (dice.chance(broker.runs() ? settings.fullDisks : 3 * settings.fullDisks)) {
                    faults.fillDisk(
                            dice.chance(20)
                                    ? Disk.AMPLE_BYTES
                                    : dice.oneOf(0, 1 << 20) + random.nextInt(dice.oneOf(20_000, 100_000)));
                }
                takeStep(crash);
                if (twins.guardedDisk.hasMetTrouble) {
                    faults.healDisk();
                }
            }
            faults.healDisk();
            // These episodes need too many producers for a larger budget.
            if (broker.agent != null && isGuarded && settings.budgetEntries == 10) {
                crashInLeak();
            } else if (broker.agent != null && isGuarded && settings.budgetEntries == 15) {
                outgrowHeap();
                blockStoreInModePack();
            }
            if (broker.agent != null && isGuarded && dice.chance(settings.staysWithinStockLimit ? 100 : 30)) {
                stallHighWatermark();
            }
            twins.saw("failed call", twins.guardedDisk.failedCalls);
            end();
            twins.saw("adopted file", twins.guardedDisk.runs.adoptions);
            twins.saw("whole life within the stock limit", broker.stockLimit.mayHaveBeenExceeded() ? 0 : 1);
        } catch (Broker.EarlyEnd e) {
            twins.saw("early end", 1);
        } finally {
            broker.abandon();
        }
    }

    private void takeStep(Crash crash) throws Exception {
        try {
            if (broker.runs()) {
                happen(events.get(random.nextInt(events.size())), crash);
                return;
            }
            start(crash);
            if (hasFailed && broker.runs()) {
                hasFailed = false;
                broker.tell("retries after a failed directory", "");
                for (Partition one : broker.partitions) {
                    logs.retries(one);
                }
            }
        } catch (FailedDirectory e) {
            hasFailed = true;
            // Some operators restart the broker before they have repaired its disk.
            twins.guardedDisk.hasMetTrouble = dice.chance(60);
        }
    }

    /** Even packed, these entries exceed the heap. Few floods get there by chance. */
    private void outgrowHeap() throws Exception {
        Partition partition = logs.anyPartition();
        broker.tell("flood beyond the heap", partition.name);
        broker.change(settings.usual());
        // The heap is four budgets, and no packed entry takes less than four bytes.
        logs.replicate(partition, partition.clients.flood(settings.budgetEntries * ENTRY_BYTES, 0), null);
        broker.tick();
        logs.retries(partition);
        logs.requests(partition, null);
        outliveAdoptedFile(partition);
    }

    /** Retention deletes the packed file that a start has adopted. Few lives keep it that long. */
    private void outliveAdoptedFile(Partition partition) throws Exception {
        broker.tell("retention of an adopted file", partition.name);
        // The next move would rewrite a smaller run.
        for (int wave = 0; wave < 2; wave++) {
            logs.replicate(partition, partition.clients.flood(settings.budgetEntries * ENTRY_BYTES, 0), null);
            broker.tick();
        }
        broker.step(partition, Log::roll, null);
        broker.stop(null);
        startWithAgent(settings.usual(), broker.partitions, null);
        broker.replicate(partition, partition.clients.flood(1, 0), null);
        broker.step(partition, Log::roll, null);
        logs.retention(partition, partition.stock.endOffset(), null);
        broker.cleanFiles(null);
        broker.step(partition, Log::status, null);
        logs.retries(partition);
    }

    /** Mode enforce would refuse these requests. Few lives in mode pack get there by chance. */
    private void blockStoreInModePack() throws Exception {
        Partition partition = logs.anyPartition();
        broker.tell("blocked store in mode pack", partition.name);
        broker.change(settings.inModePack());
        faults.blockStore();
        try {
            // Each wave takes about a tenth of the budget.
            for (int wave = 0; wave < 20 && !broker.isSparing(); wave++) {
                broker.replicate(partition, partition.clients.flood(10 * settings.budgetEntries, 0), null);
                broker.tick();
            }
            for (RawBatch batch : partition.clients.flood(40, 0)) {
                logs.request(partition, batch);
            }
        } catch (FailedDirectory e) {
            // Transactions had filled the heap before. The broker has checked that reason.
            hasFailed = true;
        }
        faults.healDisk();
    }

    /** A replay brings back more than the heap holds. Few lives leak for that long by chance. */
    private void crashInLeak() throws Exception {
        Partition partition = logs.anyPartition();
        broker.tell("crash in a leak", partition.name);
        broker.change(settings.usual());
        long leakOffset = partition.stock.endOffset();
        for (int wave = 0; wave < 4; wave++) {
            boolean isTransactional = partition.clients.haveTransactions && wave % 2 == 0;
            twins.saw("transactional wave of a leak", isTransactional ? 1 : 0);
            logs.replicate(partition, partition.clients.flood(LEAK_WAVE, 0, isTransactional), null);
        }
        broker.cleanFiles(null);
        broker.cleanFiles(new Crash(0, null));
        startWithAgent(settings.usual(), broker.partitions, null);
        logs.retries(partition);
        broker.stop(null);
        rewriteWithoutAgent(partition, leakOffset);
    }

    private void stallHighWatermark() throws Exception {
        Partition partition = logs.anyPartition();
        if (partition.clients.haveTransactions) {
            boolean mayMerge = dice.chance(55);
            broker.change(mayMerge ? settings.usual() : settings.withoutPacking());
            new StalledHighWatermark(twins, broker, logs, partition, dice).run(mayMerge);
        }
    }

    /** Other producers get the offsets that the agent's files still have. */
    private void rewriteWithoutAgent(Partition partition, long offset) throws Exception {
        broker.tell("truncation without the agent", partition.name);
        broker.load(broker.partitions, null);
        logs.truncate(partition, offset, null);
        logs.replicate(partition, partition.clients.flood(2 * LEAK_WAVE, 0), null);
        broker.stop(null);
        startWithAgent(settings.usual(), broker.partitions, null);
        broker.tick();
    }

    /** Many operators install the agent because of a flood, of which Kafka has whole snapshots. */
    private void floodBeforeInstall() throws Exception {
        broker.tell("flood before the install", "");
        broker.load(broker.partitions, null);
        Partition partition = logs.anyPartition();
        logs.replicate(partition, partition.clients.flood(dice.oneOf(300, 2_500), 0), null);
        broker.stop(null);
    }

    private void start(Crash crash) throws Exception {
        if (dice.chance(settings.damages)) {
            faults.damage(logs.anyPartition());
        }
        if (!twins.guardedDisk.isSound()) {
            broker.partitions.forEach(one -> one.mustForgetNobody = false);
        }
        List<Partition> order = new ArrayList<>(broker.partitions);
        Collections.shuffle(order, random);
        // With KRaft, a stored value may arrive only after the logs have loaded.
        broker.setExpiration(dice.chance(70) ? settings.expirationInFileMs : settings.storedExpirationMs);
        twins.saw("start with a longer expiration", broker.expirationMs() > settings.storedExpirationMs ? 1 : 0);
        String expiration = "with an expiration of " + broker.expirationMs();
        if (broker.wasSafeToRemove() ? dice.chance(40) : dice.chance(settings.withoutAgent)) {
            broker.tell(broker.wasSafeToRemove() ? "safe removal" : "removal", expiration);
            broker.load(order, crash);
        } else {
            Map<String, String> config = settings.draw();
            isGuarded = !dice.chance(settings.otherSettings / 6);
            broker.tell(isGuarded ? "start" : "start without a guard", config + " " + expiration);
            startWithAgent(config, order, crash);
        }
        broker.setExpiration(settings.storedExpirationMs);
    }

    private void startWithAgent(Map<String, String> config, List<Partition> order, Crash crash) throws Exception {
        broker.startAgent();
        if (settings.hasZooKeeper) {
            broker.logsWillLoad(config);
            broker.load(order, crash);
            if (broker.runs()) {
                broker.join(isGuarded ? config : null);
            }
        } else {
            broker.join(isGuarded ? config : null);
            broker.load(order, crash);
        }
        if (broker.runs()) {
            broker.endStartup();
        }
    }

    private void happen(Event event, Crash crash) throws Exception {
        Partition partition = logs.anyPartition();
        Clients clients = partition.clients;
        long start = partition.stock.checkpoint().startOffset();
        long end = partition.stock.endOffset();
        broker.tell(
                event.name().toLowerCase(), partition.name + " from " + start + " to " + end + " at " + broker.nowMs());
        switch (event) {
            case REQUESTS -> logs.requests(partition, crash);
            case FLOOD ->
                logs.replicate(
                        partition,
                        clients.flood(1 + random.nextInt(dice.oneOf(2, 2, 6, 30) * settings.budgetEntries) % 1_500, 0),
                        crash);
            case FLOOD_OF_REQUESTS -> logs.floodOfRequests(partition);
            case LARGE_FLOOD -> logs.largeFlood(partition, crash);
            case LEAK -> logs.leak(partition, crash);
            case RETRIES -> logs.retries(partition);
            case BLOCKED_STORE -> logs.blockedStore(partition);
            case DESCRIPTION -> broker.step(partition, Log::status, crash);
            case TIMEOUT -> logs.replicate(partition, clients.timeout(), crash);
            case ROLL -> broker.step(partition, Log::roll, crash);
            case BACKGROUND -> logs.background(partition, crash);
            case SNAPSHOT -> broker.step(partition, Log::takeSnapshot, crash);
            case FLUSH -> broker.step(partition, Log::flush, crash);
            case TICK -> {
                broker.tick();
                broker.cleanFiles(crash);
            }
            case QUIET_MINUTES -> logs.quietMinutes(dice.oneOf(2, 4, 16));
            case EXPIRY -> logs.expire(partition, crash);
            case CLOCK -> broker.setClock(broker.nowMs() + dice.oneOf(-3, 12, 25) * HOUR_MS);
            case QUIET_DAY -> logs.quietDay(partition, crash);
            case TRUNCATION -> logs.truncate(partition, logs.anyOffset(partition, start, end), crash);
            case RETENTION -> logs.retention(partition, logs.anyOffset(partition, start, end), crash);
            case COMPACTION -> logs.compact(partition, dice.chance(50), crash);
            case OLD_TRANSACTIONS -> logs.oldTransactions(partition, crash);
            case QUICK_ROLLS -> logs.quickRolls(partition);
            case MANY_ROLLS -> files.manyRolls(partition);
            case LOST_FILE -> files.lostFile(partition);
            case BACKUP -> files.backup(partition);
            case EXPIRATION -> logs.storeExpiration(partition, crash);
            case SETTINGS -> changeSettings();
            case STOP -> broker.stop(crash);
        }
    }

    private void changeSettings() throws Exception {
        if (broker.agent != null && isGuarded) {
            Map<String, String> config = settings.draw();
            broker.story.add("  " + config);
            broker.change(config);
            broker.tick();
        }
    }

    /** Each snapshot has to load, or else the files have to be empty once their entries expire. */
    private void end() throws Exception {
        if (broker.runs()) {
            broker.stop(null);
        }
        broker.tell("start", "for the end");
        broker.setExpiration(settings.expirationInFileMs);
        isGuarded = true;
        startWithAgent(settings.usual(), broker.partitions, null);
        broker.cleanFiles(null);
        for (Partition partition : broker.partitions) {
            logs.retries(partition);
            if (partition.clients.areOdd || dice.chance(80)) {
                for (long offset : Partition.snapshots(partition.stockFolder).descendingSet()) {
                    broker.tell("truncation", partition.name);
                    logs.truncate(
                            partition,
                            Math.max(offset, partition.stock.checkpoint().startOffset()),
                            null);
                }
            } else {
                checkFilesAreEmptied(partition);
            }
        }
    }

    private void checkFilesAreEmptied(Partition partition) throws Exception {
        broker.tell("last expiry", partition.name);
        broker.setClock(broker.nowMs() + 10L * Log.DAY_MS);
        broker.step(partition, Log::expire, null);
        broker.tick();
        broker.cleanFiles(null);
        for (Path file : Partition.files(partition.guardedFolder, Disk::isOfAgent)) {
            boolean hasSnapshot = Partition.snapshots(partition.guardedFolder).contains(Partition.offsetOf(file));
            if (!hasSnapshot || Files.size(file) != PackedCopy.HEADER_BYTES) {
                throw new AssertionError(file + " is left, with " + Files.size(file) + " bytes");
            }
        }
    }
}
