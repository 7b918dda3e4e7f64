package io.tollgate.kafka.lives;

import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What clients, leaders and Kafka's own threads do to the logs in one {@link Life}: requests,
 * floods, rolls, compaction, expiry, truncation and retention. Each operation runs on both twins.
 * If it gets a {@link Crash} that is not null, the broker dies during the operation.
 */
final class LogOperations {
    static final long HOUR_MS = 3_600_000;

    private final Twins twins;
    private final Broker broker;
    private final Dice dice;
    private final Random random;
    private final LifeSettings settings;
    private final DiskFaults faults;

    LogOperations(Twins twins, Broker broker, Dice dice, LifeSettings settings, DiskFaults faults) {
        this.twins = twins;
        this.broker = broker;
        this.dice = dice;
        this.settings = settings;
        this.faults = faults;
        random = dice.random;
    }

    Partition anyPartition() {
        return broker.partitions.get(dice.chance(60) ? 0 : 1);
    }

    /** Often that of a snapshot, or one near the end. */
    long anyOffset(Partition partition, long start, long end) throws Exception {
        List<Long> snapshots = List.copyOf(Partition.snapshots(partition.stockFolder));
        if (!snapshots.isEmpty() && dice.chance(40)) {
            return Math.max(start, Math.min(end, snapshots.get(random.nextInt(snapshots.size()))));
        }
        return Math.max(start, end - random.nextLong(dice.chance(50) ? 50 : 1 + end - start));
    }

    void requests(Partition partition, Crash crash) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        Agent agent = broker.agent;
        // Only the few lives with this thread can differ between two runs.
        CompletableFuture<?> packing = settings.hasSecondThread && agent != null && agent.packedEntries() > 0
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

    void request(Partition partition, RawBatch batch) throws Exception {
        long stored = partition.guarded.storedEntries();
        String answer = broker.request(partition, batch, (short) dice.oneOf(1, 2));
        boolean isFromDisk = partition.guarded.storedEntries() < stored;
        twins.saw("retry from disk", isFromDisk && answer.startsWith("duplicate") ? 1 : 0);
        twins.saw("answer " + answer.substring(0, answer.indexOf(' ')), 1);
        if (answer.startsWith("refused")) {
            partition.clients.refused(batch);
        }
    }

    /**
     * Producers send their latest batches again. After a flood, most of their entries are on disk.
     */
    void retries(Partition partition) throws Exception {
        for (RawBatch batch : partition.clients.retries(dice.oneOf(10, 60))) {
            request(partition, batch);
        }
    }

    /**
     * Waves of different ages leave several runs on disk, which expire in part. The log changes
     * while the agent merges them.
     */
    void leak(Partition partition, Crash crash) throws Exception {
        int producers = Math.min(900, dice.oneOf(30, 80) * settings.budgetEntries);
        for (int waves = 2 + random.nextInt(4); waves > 0 && partition.guarded.runs() < 3; waves--) {
            long ageMs = dice.oneOf(0, 0, 1) * (broker.expirationMs() - HOUR_MS / 2);
            broker.replicate(partition, partition.clients.flood(producers, Math.max(0, ageMs)), null);
            broker.tick();
        }
        broker.mergeInNextStep();
        switch (random.nextInt(4)) {
            case 0 -> {
                broker.setClock(broker.nowMs() + HOUR_MS);
                broker.step(partition, Log::expire, null);
            }
            case 1 -> {
                long start = partition.stock.checkpoint().startOffset();
                truncate(partition, anyOffset(partition, start, partition.stock.endOffset()), null);
            }
            case 2 -> broker.replicate(partition, partition.clients.fetched(dice.oneOf(20, 400)), null);
            default -> broker.cleanFiles(null);
        }
        retries(partition);
        broker.step(partition, Log::roll, crash);
    }

    /** A flood goes on while the store can write nothing. It may outgrow the heap. */
    void blockedStore(Partition partition) throws Exception {
        faults.blockStore();
        for (int waves = dice.oneOf(1, 2, 5); waves > 0; waves--) {
            replicate(partition, partition.clients.flood(Math.min(1_500, 60 * settings.budgetEntries), 0), null);
            broker.tick();
        }
        floodOfRequests(partition);
        requests(partition, null);
    }

    /** Other leaders may have filled the heap before. */
    void floodOfRequests(Partition partition) throws Exception {
        if (dice.chance(30)) {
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

    void replicate(Partition partition, List<RawBatch> batches, Crash crash) throws Exception {
        if (batches.isEmpty()) {
            return;
        }
        broker.replicate(partition, batches, crash);
        if (broker.runs() && dice.chance(60)) {
            broker.tick();
        }
    }

    /** A new replica may fetch one that has long expired. Segments roll during a flood. */
    void largeFlood(Partition partition, Crash crash) throws Exception {
        List<RawBatch> batches =
                partition.clients.flood(dice.oneOf(100, 300, 1_200, 2_500), dice.oneOf(0, 0, 23, 25, 48) * HOUR_MS);
        replicate(partition, batches, crash);
        if (broker.runs() && dice.chance(50)) {
            broker.step(partition, Log::roll, null);
        }
    }

    /** Many segments roll just after a flood, and the broker dies. Its disk may be nearly full. */
    void quickRolls(Partition partition) throws Exception {
        // As with flush.messages, which moves the recovery point to where the segment rolls.
        boolean flushesEachWrite = dice.chance(30);
        replicate(partition, partition.clients.flood(3 * settings.budgetEntries, 0), null);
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
        if (dice.chance(50)) {
            broker.storeCheckpoints();
            compact(partition, false, new Crash(random.nextInt(8), null));
        } else {
            broker.cleanFiles(new Crash(0, null));
            faults.fillDisk(dice.chance(30) ? Disk.AMPLE_BYTES : random.nextInt(16_000));
        }
    }

    void compact(Partition partition, boolean joins, Crash crash) throws Exception {
        broker.step(partition, Log::expire, null);
        boolean compacts = partition.canBeCompacted();
        twins.saw(
                "compaction beside packed entries",
                compacts && broker.agent != null && broker.agent.packedEntries() > 0 ? 1 : 0);
        twins.saw("compaction beside stored entries", compacts && partition.guarded.storedEntries() > 0 ? 1 : 0);
        if (!compacts) {
            broker.step(partition, Log::flush, crash);
            return;
        }
        partition.histories.compacted();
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
    void compactMarkers(Partition partition) throws Exception {
        replicate(partition, partition.clients.fetched(20), null);
        broker.step(partition, Log::roll, null);
        letAllExpire(partition);
        // This flood alone exceeds the stock limit.
        replicate(partition, partition.clients.flood(8 * settings.budgetEntries, 0), null);
        broker.tick();
        broker.step(partition, Log::roll, null);
        // It removes the records first, then notes the time in the markers, and then removes those.
        for (int round = 0; round < 3; round++) {
            compact(partition, false, null);
        }
    }

    void oldTransactions(Partition partition, Crash crash) throws Exception {
        compactMarkers(partition);
        if (dice.chance(50)) {
            broker.stop(crash);
            faults.damage(partition);
        }
    }

    /** A short one is the usual cure for a flood. */
    void storeExpiration(Partition partition, Crash crash) throws Exception {
        settings.storedExpirationMs = dice.oneOf(60_000, (int) HOUR_MS, Log.DAY_MS, Log.DAY_MS, 2 * Log.DAY_MS);
        broker.story.add("  of " + settings.storedExpirationMs);
        broker.setExpiration(settings.storedExpirationMs);
        expire(partition, crash);
    }

    /** Lets time pass on the agent's monotonic clock, while the wall clock stands still. */
    void quietMinutes(int minutes) throws Exception {
        for (int left = minutes; left >= 0; left--) {
            broker.tick();
        }
    }

    /** Each flood has ended and expires. Then a few producers write, and the broker may stop. */
    void quietDay(Partition partition, Crash crash) throws Exception {
        letAllExpire(partition);
        replicate(partition, partition.clients.flood(1 + random.nextInt(settings.budgetEntries / 2), 0), null);
        if (dice.chance(70)) {
            broker.stop(crash);
        }
    }

    void letAllExpire(Partition partition) throws Exception {
        broker.tick();
        for (Partition one : broker.partitions) {
            if (one.hasOpenTransaction()) {
                replicate(one, one.clients.timeout(), null);
            }
        }
        broker.setClock(broker.nowMs() + broker.expirationMs() + HOUR_MS);
        expire(partition, null);
    }

    void background(Partition partition, Crash crash) throws Exception {
        boolean crashesInKafka = dice.chance(30);
        broker.step(partition, Log::runBackground, crashesInKafka ? crash : null);
        if (broker.runs() && dice.chance(70)) {
            broker.storeCheckpoints();
        }
        if (broker.runs()) {
            broker.cleanFiles(crash);
        }
    }

    /** At the very millisecond at which some producer's batch expires, if that is still to come. */
    void expire(Partition partition, Crash crash) throws Exception {
        long dueMs = partition.clients.anyExpiryMs(broker.expirationMs());
        if (dice.chance(30) && dueMs > broker.nowMs() && dueMs - broker.nowMs() <= broker.expirationMs()) {
            broker.setClock(dueMs);
        }
        for (Partition one : broker.partitions) {
            long stored = one.guarded.storedEntries();
            broker.step(one, Log::expire, null);
            twins.saw("expiry of stored entries", one.guarded.storedEntries() < stored ? 1 : 0);
        }
        broker.cleanFiles(crash);
    }

    void truncate(Partition partition, long offset, Crash crash) throws Exception {
        broker.story.add("  to " + offset);
        if (partition.canBeTruncated()) {
            twins.saw("truncation of stored entries", partition.guarded.storedEntries() > 0 ? 1 : 0);
            broker.truncate(partition, offset, crash);
        }
    }

    void retention(Partition partition, long offset, Crash crash) throws Exception {
        broker.story.add("  before " + offset);
        broker.step(partition, log -> log.deleteBefore(offset), crash);
    }
}
