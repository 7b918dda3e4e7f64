package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Disk.Call;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Draws all that happens to a broker from one seed. The seed also draws how often each kind of
 * event comes, and leaves some kinds out, so that rare mixes get lives of their own.
 */
final class Life {
    static final int ENTRY_BYTES = 440;

    private static final int STEPS = 40;
    /** The producers whose packed entries take a little less than the smallest budget. */
    private static final int LEAK_WAVE = 700;

    private static final int EMPTY_FILE_BYTES = 62;
    private static final long HOUR_MS = 3_600_000;
    private static final String PREFIX = "producer.id.quota.";

    private enum Event {
        REQUESTS(8),
        FLOOD(5),
        FLOOD_OF_REQUESTS(3),
        LARGE_FLOOD(2),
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
        EXPIRATION(2),
        SETTINGS(2),
        STOP(3);

        private final int weight;

        Event(int weight) {
            this.weight = weight;
        }
    }

    private final Twins twins;
    private final Random random;
    private final Broker broker;
    private final List<Event> events = new ArrayList<>();
    /** The unpacked entries that fill the budget. */
    private final int budgetEntries;

    // How many of a hundred steps or starts have each.
    private final int crashes;
    private final int diskErrors;
    private final int fullDisks;
    private final int damages;
    private final int otherSettings;
    private final int withoutAgent;
    private final boolean hasSecondThread;
    private final boolean hasZooKeeper;
    private final int minIdleMinutes;
    private final String usualMode;
    /** That of server.properties. */
    private final int expirationInFileMs;

    private int storedExpirationMs;
    /** Whether the agent hears of stored settings in this run. */
    private boolean isGuarded;

    Life(Twins twins, long seed) throws Exception {
        this.twins = twins;
        // Neighbouring seeds would begin with similar numbers.
        random = new Random(new SplittableRandom(seed).nextLong());
        budgetEntries = oneOf(10, 15, 30, 100);
        crashes = oneOf(0, 4, 12);
        diskErrors = oneOf(0, 0, 15);
        fullDisks = oneOf(0, 0, 0, 15);
        damages = oneOf(0, 0, 0, 30);
        otherSettings = oneOf(0, 30, 60);
        withoutAgent = oneOf(0, 0, 20);
        hasSecondThread = random.nextInt(8) == 0;
        hasZooKeeper = chance(30) && twins.agents.hasZooKeeper();
        minIdleMinutes = oneOf(2, 2, 15);
        usualMode = chance(25) ? "pack" : "enforce";
        expirationInFileMs = oneOf(Log.DAY_MS, Log.DAY_MS, Log.DAY_MS, Log.DAY_MS / 4);
        storedExpirationMs = expirationInFileMs;
        for (Event event : Event.values()) {
            events.addAll(
                    Collections.nCopies(event.weight * (event.weight > 4 ? oneOf(1, 2) : oneOf(0, 1, 1, 3)), event));
        }
        twins.guardedDisk.clear();
        twins.stockDisk.clear();
        twins.takeLines();
        // Without them, nothing excuses forgetting below one budget.
        boolean hasTransactions = random.nextInt(3) > 0;
        twins.saw("life without transactions", hasTransactions ? 0 : 1);
        broker = new Broker(twins, random, 4L * budgetEntries * ENTRY_BYTES, hasTransactions);
    }

    List<String> story() {
        return broker.story;
    }

    private int oneOf(int... values) {
        return values[random.nextInt(values.length)];
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private void tell(String kind, Object details) {
        twins.saw(kind, 1);
        broker.story.add(kind + " " + details);
    }

    void run() throws Exception {
        try {
            if (chance(30)) {
                floodBeforeInstall();
            }
            for (int step = 0; step < STEPS; step++) {
                broker.setClock(broker.nowMs() + random.nextLong(HOUR_MS / 4));
                Crash crash = chance(crashes)
                        ? new Crash(random.nextInt(oneOf(4, 16)), chance(75) ? random.nextLong() : null)
                        : null;
                if (crash != null) {
                    tell("crash", crash);
                }
                if (twins.guardedDisk.fault == null && chance(diskErrors)) {
                    breakDisk();
                }
                if (chance(broker.runs() ? fullDisks : 3 * fullDisks)) {
                    fillDisk(
                            chance(20) ? Disk.AMPLE_BYTES : oneOf(0, 1 << 20) + random.nextInt(oneOf(20_000, 100_000)));
                }
                if (broker.runs()) {
                    happen(events.get(random.nextInt(events.size())), crash);
                } else {
                    start(crash);
                }
                if (twins.guardedDisk.hasMetTrouble) {
                    healDisk();
                }
            }
            healDisk();
            if (budgetEntries == 10 && broker.agent != null && isGuarded) {
                if (usualMode.equals("pack")) {
                    outgrowHeap();
                } else {
                    crashInSteadyLeak();
                }
            }
            twins.saw("failed call", twins.guardedDisk.failedCalls);
            end();
        } catch (Broker.BothFail e) {
            twins.saw("log on which Kafka itself fails", 1);
        } finally {
            broker.abandon();
        }
    }

    /** Mode pack must keep all entries even beyond the heap. Few floods get there by chance. */
    private void outgrowHeap() throws Exception {
        Partition partition = anyPartition();
        tell("flood beyond the heap", partition.name);
        broker.change(usualSettings());
        // The heap is four budgets, and no packed entry takes less than four bytes.
        replicate(partition, partition.clients.flood(budgetEntries * ENTRY_BYTES, 0), null);
        broker.tick();
        requests(partition, null);
    }

    /**
     * A replay brings back more than the last resort allows, but all of it is idle. Few lives leak
     * for that long by chance.
     */
    private void crashInSteadyLeak() throws Exception {
        Partition partition = anyPartition();
        tell("crash in a steady leak", partition.name);
        broker.change(usualSettings());
        letAllExpire(partition);
        long leakOffset = partition.stock.endOffset();
        for (int wave = 0; wave < 4; wave++) {
            replicate(partition, partition.clients.flood(LEAK_WAVE, 0), null);
            quietMinutes(minIdleMinutes + 1);
        }
        broker.cleanFiles(null);
        broker.cleanFiles(new Crash(0, null));
        startWithAgent(usualSettings(), broker.partitions, null);
        if (broker.agent.forgottenEarly() > 0) {
            throw new AssertionError("idle producers that a replay has brought back count as active");
        }
        broker.stop(null);
        rewriteWithoutAgent(partition, leakOffset);
    }

    /** Active producers get offsets that the agent has saved as idle. {@link Harm} checks them. */
    private void rewriteWithoutAgent(Partition partition, long offset) throws Exception {
        tell("truncation without the agent", partition.name);
        broker.load(broker.partitions, null);
        truncate(partition, offset, null);
        replicate(partition, partition.clients.flood(2 * LEAK_WAVE, 0), null);
        broker.stop(null);
        startWithAgent(usualSettings(), broker.partitions, null);
        broker.tick();
    }

    private void quietMinutes(int minutes) throws Exception {
        for (int left = minutes; left >= 0; left--) {
            broker.tick();
        }
    }

    /** Many operators install the agent because of a flood, of which Kafka has whole snapshots. */
    private void floodBeforeInstall() throws Exception {
        tell("flood before the install", "");
        broker.load(broker.partitions, null);
        Partition partition = anyPartition();
        replicate(partition, partition.clients.flood(oneOf(300, 2_500), 0), null);
        broker.stop(null);
    }

    /** The error stays armed until the end of a step in which a call has met it. */
    private void breakDisk() {
        AtomicInteger left = new AtomicInteger(random.nextInt(oneOf(8, 40)));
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
        tell("disk error", kind);
    }

    /** It stays that full until the end of a step with a snapshot. */
    private void fillDisk(long bytes) throws Exception {
        tell("full disk", bytes + " bytes are free");
        twins.guardedDisk.leaveFree(bytes);
        twins.stockDisk.leaveFree(bytes);
    }

    private void healDisk() {
        broker.story.add("the disk is well again");
        twins.guardedDisk.heal();
        twins.stockDisk.heal();
    }

    private void start(Crash crash) throws Exception {
        if (chance(damages)) {
            damage(anyPartition());
        }
        List<Partition> order = new ArrayList<>(broker.partitions);
        Collections.shuffle(order, random);
        // With KRaft, a stored value may arrive only after the logs have loaded.
        broker.setExpiration(chance(70) ? expirationInFileMs : storedExpirationMs);
        twins.saw("start with a longer expiration", broker.expirationMs() > storedExpirationMs ? 1 : 0);
        String expiration = "with an expiration of " + broker.expirationMs();
        if (broker.wasSafeToRemove() ? chance(40) : chance(withoutAgent)) {
            tell(broker.wasSafeToRemove() ? "safe removal" : "removal", expiration);
            broker.load(order, crash);
        } else {
            Map<String, String> settings = settings();
            isGuarded = !chance(otherSettings / 6);
            tell(isGuarded ? "start" : "start without a guard", settings + " " + expiration);
            startWithAgent(settings, order, crash);
        }
        broker.setExpiration(storedExpirationMs);
    }

    private void startWithAgent(Map<String, String> settings, List<Partition> order, Crash crash) throws Exception {
        broker.startAgent();
        if (hasZooKeeper) {
            broker.logsWillLoad(settings);
            broker.load(order, crash);
            if (broker.runs()) {
                broker.join(isGuarded ? settings : null);
            }
        } else {
            broker.join(isGuarded ? settings : null);
            broker.load(order, crash);
        }
        if (broker.runs()) {
            broker.endStartup();
        }
    }

    private Map<String, String> usualSettings() {
        Map<String, String> settings = new HashMap<>();
        settings.put("log.cleaner.enable", "false");
        settings.put(PREFIX + "mode", usualMode);
        settings.put("process.roles", hasZooKeeper ? "" : "broker");
        settings.put(PREFIX + "min.idle.ms", "" + minIdleMinutes * 60_000);
        return settings;
    }

    private Map<String, String> settings() {
        Map<String, String> settings = usualSettings();
        if (chance(otherSettings)) {
            String[] other = List.of(
                            "mode=enforce",
                            "mode=pack",
                            "mode=observe",
                            "mode=observe",
                            "mode=off",
                            "mode=no",
                            "heap.share=0",
                            "heap.share=0.05",
                            "heap.share=0.5",
                            "heap.share=25%",
                            "max.throttle.ms=30s")
                    .get(random.nextInt(11))
                    .split("=");
            settings.put(PREFIX + other[0], other[1]);
        }
        return settings;
    }

    /** While the broker is down. */
    private void damage(Partition partition) throws Exception {
        List<Path> files = Partition.files(partition.guardedFolder, Disk::isOfAgent);
        Long latest = Partition.snapshots(partition.stockFolder).pollLast();
        if (latest != null && chance(25)) {
            tell("damaged snapshot", partition.name + " " + latest);
            for (Path folder : List.of(partition.guardedFolder, partition.stockFolder)) {
                Files.write(Partition.snapshot(folder, latest), new byte[] {1}, StandardOpenOption.APPEND);
            }
        } else if (!files.isEmpty()) {
            Path file = files.get(chance(50) ? files.size() - 1 : random.nextInt(files.size()));
            byte[] bytes = Files.readAllBytes(file);
            tell("damaged file", file);
            twins.guardedDisk.harmed.add(file, Excuse.DAMAGED_FILE);
            if (bytes.length == 0 || chance(30)) {
                Files.delete(file);
            } else {
                // The sixth byte is the version.
                bytes[Math.min(chance(20) ? 5 : random.nextInt(bytes.length), bytes.length - 1)] ^= 1;
                Files.write(file, bytes);
            }
        }
    }

    private Partition anyPartition() {
        return broker.partitions.get(chance(60) ? 0 : 1);
    }

    private void happen(Event event, Crash crash) throws Exception {
        Partition partition = anyPartition();
        Clients clients = partition.clients;
        long start = partition.stock.checkpoint().startOffset();
        long end = partition.stock.endOffset();
        tell(event.name().toLowerCase(), partition.name + " from " + start + " to " + end + " at " + broker.nowMs());
        switch (event) {
            case REQUESTS -> requests(partition, crash);
            case FLOOD ->
                replicate(
                        partition,
                        clients.flood(1 + random.nextInt(oneOf(2, 2, 6, 30) * budgetEntries) % 1_500, 0),
                        crash);
            case FLOOD_OF_REQUESTS -> floodOfRequests(partition);
            case LARGE_FLOOD -> largeFlood(partition, crash);
            case TIMEOUT -> replicate(partition, clients.timeout(), crash);
            case ROLL -> broker.step(partition, Log::roll, crash);
            case BACKGROUND -> background(partition, crash);
            case SNAPSHOT -> broker.step(partition, Log::takeSnapshot, crash);
            case FLUSH -> broker.step(partition, Log::flush, crash);
            case TICK -> {
                broker.tick();
                broker.cleanFiles(crash);
            }
            case QUIET_MINUTES -> quietMinutes(random.nextInt(2 * minIdleMinutes) + minIdleMinutes);
            case EXPIRY -> expire(partition, crash);
            case CLOCK -> broker.setClock(broker.nowMs() + oneOf(-3, 12, 25) * HOUR_MS);
            case QUIET_DAY -> quietDay(partition, crash);
            case TRUNCATION -> truncate(partition, anyOffset(partition, start, end), crash);
            case RETENTION -> retention(partition, anyOffset(partition, start, end), crash);
            case COMPACTION -> compact(partition, chance(50), crash);
            case OLD_TRANSACTIONS -> oldTransactions(partition, crash);
            case QUICK_ROLLS -> quickRolls(partition);
            case EXPIRATION -> storeExpiration(partition, crash);
            case SETTINGS -> changeSettings();
            case STOP -> broker.stop(crash);
        }
    }

    /** Often that of a snapshot, or one near the end. */
    private long anyOffset(Partition partition, long start, long end) throws Exception {
        List<Long> snapshots = List.copyOf(Partition.snapshots(partition.stockFolder));
        if (!snapshots.isEmpty() && chance(40)) {
            return Math.max(start, Math.min(end, snapshots.get(random.nextInt(snapshots.size()))));
        }
        return Math.max(start, end - random.nextLong(chance(50) ? 50 : 1 + end - start));
    }

    private void requests(Partition partition, Crash crash) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        Agent agent = broker.agent;
        // Only the few lives with this thread can differ between two runs.
        CompletableFuture<?> packing = hasSecondThread && agent != null && agent.packedEntries() > 0
                ? CompletableFuture.runAsync(() -> packUntil(agent, isOver), twins.secondThread)
                : CompletableFuture.completedFuture(null);
        try {
            for (int left = random.nextInt(40); left >= 0; left--) {
                request(partition, partition.clients.request());
            }
        } finally {
            isOver.set(true);
            packing.join();
        }
        replicate(partition, partition.clients.fetched(1 + random.nextInt(20)), crash);
    }

    private void request(Partition partition, RawBatch batch) throws Exception {
        String answer = broker.request(partition, batch, (short) oneOf(1, 2));
        twins.saw("answer " + answer.substring(0, answer.indexOf(' ')), 1);
        if (answer.startsWith("refused")) {
            partition.clients.refused(batch);
        }
    }

    /** Other leaders may have filled the heap before. */
    private void floodOfRequests(Partition partition) throws Exception {
        if (chance(30)) {
            replicate(partition, partition.clients.flood(2_000, 0), null);
        }
        for (RawBatch batch : partition.clients.flood(1 + random.nextInt(80), 0)) {
            request(partition, batch);
        }
    }

    private static void packUntil(Agent agent, AtomicBoolean isOver) {
        while (!isOver.get()) {
            agent.packAll();
            Thread.yield();
        }
    }

    private void replicate(Partition partition, List<RawBatch> batches, Crash crash) throws Exception {
        if (batches.isEmpty()) {
            return;
        }
        broker.replicate(partition, batches, crash);
        if (broker.runs() && chance(60)) {
            broker.tick();
        }
    }

    /** A new replica may fetch one that has long expired. Segments roll during a flood. */
    private void largeFlood(Partition partition, Crash crash) throws Exception {
        List<RawBatch> batches =
                partition.clients.flood(oneOf(100, 300, 1_200, 2_500), oneOf(0, 0, 23, 25, 48) * HOUR_MS);
        replicate(partition, batches, crash);
        if (broker.runs() && chance(50)) {
            broker.step(partition, Log::roll, null);
        }
    }

    /** Many segments roll just after a flood, and the broker dies. Its disk may be nearly full. */
    private void quickRolls(Partition partition) throws Exception {
        // As with flush.messages, which moves the recovery point to where the segment rolls.
        boolean flushesEachWrite = chance(30);
        replicate(partition, partition.clients.flood(3 * budgetEntries, 0), null);
        broker.tick();
        for (int left = random.nextInt(6); left >= 0; left--) {
            replicate(partition, partition.clients.flood(1 + random.nextInt(3), 0), null);
            if (flushesEachWrite) {
                broker.step(partition, Log::flush, null);
                broker.storeCheckpoints();
            }
            broker.step(partition, Log::roll, null);
        }
        if (flushesEachWrite) {
            broker.cleanFiles(new Crash(Integer.MAX_VALUE, random.nextLong()));
            return;
        }
        broker.step(partition, Log::runBackground, null);
        broker.cleanFiles(null);
        if (chance(50)) {
            broker.storeCheckpoints();
            compact(partition, false, new Crash(random.nextInt(8), null));
        } else {
            broker.cleanFiles(new Crash(0, null));
            fillDisk(chance(30) ? Disk.AMPLE_BYTES : random.nextInt(16_000));
        }
    }

    private void compact(Partition partition, boolean joins, Crash crash) throws Exception {
        broker.step(partition, Log::expire, null);
        boolean compacts = partition.canBeCompacted();
        twins.saw(
                "compaction beside packed entries",
                compacts && broker.agent != null && broker.agent.packedEntries() > 0 ? 1 : 0);
        if (!compacts) {
            broker.step(partition, Log::flush, crash);
            return;
        }
        List<String> outcomes = new ArrayList<>();
        broker.step(partition, log -> outcomes.add(compact(log, joins)), crash);
        partition.assertSame("compaction", outcomes.get(1), outcomes.get(0));
    }

    /** Kafka's cleaner gives up at a negative time. Both twins have to do so, or neither. */
    private static String compact(Log log, boolean joins) throws Exception {
        try {
            log.compact(joins);
            return "done";
        } catch (InvocationTargetException e) {
            String why = e.getCause().toString();
            if (!why.matches(".*Invalid (negative|message) timestamp.*")) {
                throw e;
            }
            return why;
        }
    }

    /** A snapshot has open transactions. After a later flood, the cleaner removes their markers. */
    private void oldTransactions(Partition partition, Crash crash) throws Exception {
        replicate(partition, partition.clients.fetched(20), null);
        broker.step(partition, Log::roll, null);
        letAllExpire(partition);
        replicate(partition, partition.clients.flood(3 * budgetEntries, 0), null);
        broker.tick();
        broker.step(partition, Log::roll, null);
        // It removes the records first, then notes the time in the markers, and then removes those.
        for (int round = 0; round < 3; round++) {
            compact(partition, false, null);
        }
        if (chance(50)) {
            broker.stop(crash);
            damage(partition);
        }
    }

    /** A short one is the usual cure for a flood. */
    private void storeExpiration(Partition partition, Crash crash) throws Exception {
        storedExpirationMs = oneOf(60_000, (int) HOUR_MS, Log.DAY_MS, Log.DAY_MS, 2 * Log.DAY_MS);
        broker.story.add("  of " + storedExpirationMs);
        broker.setExpiration(storedExpirationMs);
        expire(partition, crash);
    }

    /** Each flood has ended and expires. Then a few producers write, and the broker may stop. */
    private void quietDay(Partition partition, Crash crash) throws Exception {
        letAllExpire(partition);
        replicate(partition, partition.clients.flood(1 + random.nextInt(budgetEntries / 2), 0), null);
        if (chance(70)) {
            broker.stop(crash);
        }
    }

    private void letAllExpire(Partition partition) throws Exception {
        broker.tick();
        for (Partition one : broker.partitions) {
            if (one.hasOpenTransaction()) {
                replicate(one, one.clients.timeout(), null);
            }
        }
        broker.setClock(broker.nowMs() + broker.expirationMs() + HOUR_MS);
        expire(partition, null);
    }

    private void background(Partition partition, Crash crash) throws Exception {
        boolean crashesInKafka = chance(30);
        broker.step(partition, Log::runBackground, crashesInKafka ? crash : null);
        if (broker.runs() && chance(70)) {
            broker.storeCheckpoints();
        }
        if (broker.runs()) {
            broker.cleanFiles(crash);
        }
    }

    /** At the very millisecond at which some producer's batch expires, if that is still to come. */
    private void expire(Partition partition, Crash crash) throws Exception {
        long dueMs = partition.clients.anyExpiryMs(broker.expirationMs());
        if (chance(30) && dueMs > broker.nowMs() && dueMs - broker.nowMs() <= broker.expirationMs()) {
            broker.setClock(dueMs);
        }
        for (Partition one : broker.partitions) {
            broker.step(one, Log::expire, null);
        }
        broker.cleanFiles(crash);
    }

    private void truncate(Partition partition, long offset, Crash crash) throws Exception {
        broker.story.add("  to " + offset);
        if (partition.canBeTruncated()) {
            broker.truncate(partition, offset, crash);
        }
    }

    private void retention(Partition partition, long offset, Crash crash) throws Exception {
        broker.story.add("  before " + offset);
        broker.step(partition, log -> log.deleteBefore(offset), crash);
    }

    private void changeSettings() throws Exception {
        if (broker.agent != null && isGuarded) {
            Map<String, String> settings = settings();
            broker.story.add("  " + settings);
            broker.change(settings);
            broker.tick();
        }
    }

    /** Each snapshot has to load, or else the files have to be empty once their entries expire. */
    private void end() throws Exception {
        if (broker.runs()) {
            broker.stop(null);
        }
        tell("start", "for the end");
        broker.setExpiration(expirationInFileMs);
        isGuarded = true;
        startWithAgent(usualSettings(), broker.partitions, null);
        broker.cleanFiles(null);
        for (Partition partition : broker.partitions) {
            if (partition.clients.areOdd || chance(80)) {
                for (long offset : Partition.snapshots(partition.stockFolder).descendingSet()) {
                    tell("truncation", partition.name);
                    truncate(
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
        tell("last expiry", partition.name);
        broker.setClock(broker.nowMs() + 10L * Log.DAY_MS);
        broker.step(partition, Log::expire, null);
        broker.tick();
        broker.cleanFiles(null);
        for (Path file : Partition.files(partition.guardedFolder, Disk::isOfAgent)) {
            boolean hasSnapshot = Partition.snapshots(partition.guardedFolder).contains(Partition.offsetOf(file));
            if (!hasSnapshot || Files.size(file) != EMPTY_FILE_BYTES) {
                throw new AssertionError(file + " is left, with " + Files.size(file) + " bytes");
            }
        }
    }
}
