package io.tollgate.kafka.lives;

import io.tollgate.kafka.lives.Agent.Answer;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;

/**
 * A broker and its stock twin. Both get the same events, and nothing else. After each step it
 * compares them.
 */
final class Broker {
    /** The life cannot go on, mostly because Kafka itself fails on both twins. It is excused. */
    static final class EarlyEnd extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /** What one of the twins does. */
    interface Step {
        void on(Log log) throws Exception;
    }

    private interface Action {
        void run() throws Exception;
    }

    private static final int OPEN_TRANSACTIONS_BYTES = 100 * 600;

    final List<Partition> partitions = new ArrayList<>();
    final long heapBytes;
    /** Whether each partition has a disk of its own. */
    final boolean hasTwoDisks;

    final StockLimitModel stockLimit;
    /** Steps and log messages, for a failure. */
    final List<String> story = new ArrayList<>();

    /** Null while the broker runs without it. */
    Agent agent;

    private final Twins twins;
    private final Losses losses;
    private final Random secrets;
    private volatile long nowMs = 1_800_000_000_000L;
    private int expirationMs = Log.DAY_MS;
    private int leaderEpoch;
    private boolean wasClean = true;
    /** Whether the last stop was one after which a removal forgets nobody. */
    private boolean wasSafeToRemove = true;
    /** The partition whose latest snapshot was damaged after the last stop, or null. */
    private Partition withDamagedSnapshot;

    /** Of the agent's latest run. */
    private Harm harm;

    /** The entries that the log of that run calls forgotten. */
    private long forgotten;

    private List<Log.Checkpoint> writtenCheckpoints = List.of();

    /** Whether the guarded twin's log directory has failed in this step. */
    private boolean hasFailed;

    private boolean mergesInNextStep;

    Broker(Twins twins, Random random, long heapBytes, boolean hasTransactions) throws Exception {
        this.twins = twins;
        this.secrets = new Random(random.nextLong());
        this.heapBytes = heapBytes;
        hasTwoDisks = random.nextBoolean();
        for (String name : List.of("orders-0", "events-0")) {
            int logDir = hasTwoDisks ? partitions.size() : 0;
            partitions.add(new Partition(name, logDir, new Clients(random, this::nowMs, hasTransactions), twins));
        }
        losses = new Losses(twins);
        stockLimit = new StockLimitModel(twins, partitions, heapBytes);
        setClock(nowMs);
    }

    /** Counts an event of this kind, and adds it to the story. */
    void tell(String kind, Object details) {
        twins.saw(kind, 1);
        story.add(kind + " " + details);
    }

    long nowMs() {
        return nowMs;
    }

    void setClock(long timeMs) {
        nowMs = timeMs;
        partitions.forEach(one -> one.histories.setExpiredUpTo(nowMs - expirationMs));
    }

    int expirationMs() {
        return expirationMs;
    }

    /** For the running broker, or for its next start. */
    void setExpiration(int ms) {
        expirationMs = ms;
        setClock(nowMs);
        if (runs()) {
            for (Partition one : partitions) {
                one.guarded.setExpiration(ms);
                one.stock.setExpiration(ms);
            }
        }
    }

    boolean wasSafeToRemove() {
        return wasSafeToRemove;
    }

    /** Notes that Kafka cannot load the snapshot that it wrote for this partition at the stop. */
    void snapshotIsDamaged(Partition partition) {
        withDamagedSnapshot = partition;
    }

    /** The JVM starts with the agent. */
    void startAgent() throws Exception {
        agent = twins.agents.start(heapBytes, this::nowMs, secrets::nextLong, twins.guardedDisk::freeBytes);
        harm = new Harm(agent, heapBytes);
        forgotten = 0;
        agent.setStarting(true);
    }

    /** The broker has its logs and its dynamic configs. The agent's thread has run before that. */
    void endStartup() throws Exception {
        if (harm.hasSmallShare()) {
            twins.saw("startup with a small share", 1);
            tick();
        }
        agent.setStarting(false);
    }

    /** With ZooKeeper, the agent gets the settings before the logs load, and joins after that. */
    void logsWillLoad(Map<String, String> settings) {
        harm.configure(settings);
        agent.logsWillLoad(settings);
    }

    /** @param settings null if the agent cannot guard the broker */
    void join(Map<String, String> settings) {
        harm.configure(settings != null ? settings : Map.of("producer.id.quota.mode", "off"));
        agent.join(settings);
    }

    void change(Map<String, String> settings) {
        harm.configure(settings);
        stockLimit.setShare(harm.share());
        agent.change(settings);
    }

    /** Whether an agent runs, and only its mode keeps it from refusing. */
    boolean isSparing() {
        return agent != null && harm.isSparing();
    }

    void tick() throws Exception {
        if (agent != null) {
            end(List.of(), act(null, agent::tick));
            long closedEntries = 0;
            for (Partition one : partitions) {
                closedEntries += one.guarded.entryCount() - one.guarded.openTransactions();
            }
            harm.checkTick(closedEntries, twins.guardedDisk.isSound());
        }
    }

    /** Loads the logs, with the agent if one was started. */
    void load(List<Partition> order, Crash planned) throws Exception {
        boolean hasPacked =
                partitions.stream().allMatch(one -> Files.exists(one.guardedFolder.resolveSibling("tollgate.packed")));
        Log.Opener kafka = agent != null ? twins.guardedKafka : twins.stockKafka;
        twins.guardedDisk.isLoading = true;
        List<Partition> begun = new ArrayList<>();
        Crash crash = act(planned, () -> {
            for (Partition one : order) {
                begun.add(one);
                if (agent == null && Disk.isInSwap(one.guardedFolder)) {
                    // Kafka deletes the files of the swapped segments, and no agent saves its own.
                    twins.guardedDisk.harmed.addAllIn(one.guardedFolder, Excuse.SWAP_WITHOUT_AGENT);
                }
                one.guarded = open(kafka, one);
            }
        });
        for (Partition one : order) {
            if (!begun.contains(one)) {
                // Both twins die before this log. Kafka would finish the cleaner's swap in it
                // with calls that no disk counts.
                twins.stockDisk.takeImage();
            }
            one.stock = twins.stockKafka.open(one.stockFolder, this::nowMs, wasClean, one.checkpoint, expirationMs);
        }
        if (hasFailed) {
            end(partitions, crash);
        }
        electLeaders();
        if (agent != null && hasPacked && agent.usedBytes() > heapBytes + OPEN_TRANSACTIONS_BYTES) {
            throw new AssertionError("a startup has taken " + agent.usedBytes() + " bytes of a heap of " + heapBytes);
        }
        twins.saw("loaded packed", agent == null ? 0 : agent.packedEntries());
        end(partitions, crash);
        wasSafeToRemove = false;
    }

    /** A partition gets a new leader epoch when its broker comes back, and before a truncation. */
    private void electLeaders() {
        leaderEpoch++;
        for (Partition one : partitions) {
            one.guarded.setLeaderEpoch(leaderEpoch);
            one.stock.setLeaderEpoch(leaderEpoch);
        }
    }

    private Log open(Log.Opener kafka, Partition partition) throws Exception {
        try {
            return kafka.open(partition.guardedFolder, this::nowMs, wasClean, partition.checkpoint, expirationMs);
        } catch (InvocationTargetException ofGuarded) {
            endIfStockFailsAlike(
                    ofGuarded,
                    "Expected transactional write",
                    Excuse.NEITHER_STARTS,
                    () -> partition.stock = twins.stockKafka.open(
                            partition.stockFolder, this::nowMs, wasClean, partition.checkpoint, expirationMs));
            throw ofGuarded;
        }
    }

    private void endIfStockFailsAlike(
            InvocationTargetException ofGuarded, String knownError, Excuse excuse, Action onStock) throws Exception {
        if (!ofGuarded.getCause().toString().contains(knownError)) {
            return;
        }
        try {
            onStock.run();
        } catch (InvocationTargetException ofStock) {
            String why = ofStock.getCause()
                    .toString()
                    .replace(twins.stockDisk.root.toString(), twins.guardedDisk.root.toString());
            if (why.equals(ofGuarded.getCause().toString())) {
                twins.excuses.use(excuse);
                throw new EarlyEnd();
            }
        }
    }

    /** @param planned null, or a crash that comes within the step */
    void step(Partition partition, Step step, Crash planned) throws Exception {
        long recoveryPoint = partition.guarded.checkpoint().recoveryPoint();
        Action onGuarded = () -> step.on(partition.guarded);
        Crash crash;
        try {
            crash = act(planned, mergesInNextStep ? duringMerge(onGuarded) : onGuarded);
        } catch (InvocationTargetException ofGuarded) {
            endIfStockFailsAlike(ofGuarded, "for log segment", Excuse.NEITHER_COMPACTS, () -> step.on(partition.stock));
            throw ofGuarded;
        }
        if (agent != null) {
            // Retention moves it to the log's start, but Kafka loads no snapshot up to there.
            Log.Checkpoint after = partition.guarded.checkpoint();
            checkSynced(partition, Math.max(recoveryPoint, after.startOffset()), after.recoveryPoint());
        }
        step.on(partition.stock);
        end(List.of(partition), crash);
    }

    /**
     * The next {@link #step} comes while the agent's file thread merges runs, if a merge is due.
     */
    void mergeInNextStep() {
        mergesInNextStep = agent != null;
    }

    /** A merge holds no lock while it writes, so one thread can stand for both. */
    private Action duringMerge(Action action) {
        mergesInNextStep = false;
        FutureTask<Void> once = new FutureTask<>(() -> {
            action.run();
            return null;
        });
        return () -> {
            twins.guardedDisk.beforeScratchWrite = once;
            agent.runBackground();
            twins.guardedDisk.beforeScratchWrite = null;
            twins.saw("step during a merge", once.isDone() ? 1 : 0);
            once.run();
            try {
                once.get();
            } catch (ExecutionException e) {
                throw e.getCause() instanceof Exception cause ? cause : e;
            }
        };
    }

    /** No recovery writes the snapshots again that the recovery point has passed. */
    private void checkSynced(Partition partition, long before, long after) throws Exception {
        for (long offset :
                Partition.snapshots(partition.guardedFolder).subSet(before, false, Math.max(before, after), true)) {
            Path file = partition.guardedFolder.resolve(String.format(Locale.ROOT, "%020d.tollgate", offset));
            // A snapshot that was written again may have a stale file beside it.
            SnapshotCopy snapshot = SnapshotCopy.of(Partition.snapshot(partition.guardedFolder, offset));
            boolean needsFile = snapshot.isSplit() && !Disk.isStale(file, snapshot);
            boolean hasFailed = twins.guardedDisk.harmed.has(file, Excuse.UNSYNCED_FILE);
            if (needsFile
                    && !twins.guardedDisk.isSynced(file)
                    && !twins.excuses.useIf(hasFailed, Excuse.UNSYNCED_FILE)) {
                throw new AssertionError("the recovery point has moved to " + after + " before the sync of " + file);
            }
        }
    }

    /** The agent's thread for its files. */
    void cleanFiles(Crash planned) throws Exception {
        int runsBefore = countRuns();
        Crash crash = act(planned, agent != null ? agent::runBackground : () -> {});
        twins.saw("merge of runs", countRuns() < runsBefore ? 1 : 0);
        end(List.of(), crash);
    }

    private int countRuns() throws Exception {
        int runs = 0;
        for (Partition one : partitions) {
            runs += one.guarded.runs();
        }
        return runs;
    }

    /**
     * If the twins may answer a producer differently, their logs would part. So another leader
     * takes that batch, and both fetch it.
     *
     * @return the answer of both, or that of the guard. Neither log gets a batch that it refuses
     */
    String request(Partition partition, RawBatch batch, short transactionVersion) throws Exception {
        Answer ofGuard = showGuard(partition, batch);
        if (ofGuard != Answer.PASSES) {
            compare(List.of());
            harm.checkRefusal(ofGuard, partition.name, batch.producerId());
            return ofGuard + " by the guard";
        }
        boolean isBesideFullDisk = twins.guardedDisk.isSound(partition.guardedFolder) && !twins.guardedDisk.isSound();
        twins.saw("request beside a full disk", agent != null && isBesideFullDisk ? 1 : 0);
        twins.saw("request that only mode pack spares", isSparing() ? 1 : 0);
        partition.willWrite(List.of(batch));
        boolean isFetched = twins.excuses.useIf(partition.differsFor(batch.producerId()), Excuse.FETCHED_REQUEST);
        twins.saw("excused request", isFetched ? 1 : 0);
        List<String> answers = new ArrayList<>();
        Step append = log -> answers.add(
                isFetched ? log.appendAsFollower(List.of(batch)) : log.appendAsLeader(batch, transactionVersion));
        Crash crash = act(null, () -> append.on(partition.guarded));
        append.on(partition.stock);
        // The guarded twin gives no answer if it throws for its failed directory.
        partition.assertSame("answer to " + batch, answers.get(answers.size() - 1), answers.get(0));
        end(List.of(), crash);
        return answers.get(0);
    }

    private Answer showGuard(Partition partition, RawBatch batch) throws Exception {
        // The coordinator writes the markers.
        if (agent == null || batch.isMarker()) {
            return Answer.PASSES;
        }
        List<Answer> answers = new ArrayList<>();
        Crash crash = act(null, () -> answers.add(agent.produce(partition.guarded, batch)));
        if (hasFailed) {
            end(List.of(), crash);
        }
        return answers.get(0);
    }

    void replicate(Partition partition, List<RawBatch> batches, Crash crash) throws Exception {
        partition.willWrite(batches);
        List<String> answers = new ArrayList<>();
        step(partition, log -> answers.add(log.appendAsFollower(batches)), crash);
        partition.assertSame("answer to a fetch", answers.get(1), answers.get(0));
    }

    void truncate(Partition partition, long offset, Crash crash) throws Exception {
        electLeaders();
        step(partition, log -> log.truncateTo(offset), crash);
    }

    void stop(Crash planned) throws Exception {
        tick();
        compare(partitions);
        // The stop may have to write a split snapshot again, for which it needs a sound disk.
        boolean isSafeToRemove = agent != null && twins.guardedDisk.isSound() && stockLimit.holdsNow();
        twins.saw("safe stop with packed entries", isSafeToRemove && agent.packedEntries() > 0 ? 1 : 0);
        twins.saw("safe stop after the stock limit", isSafeToRemove && stockLimit.mayHaveBeenExceeded() ? 1 : 0);
        Crash crash = act(planned, () -> {
            if (agent != null) {
                agent.stop();
            }
            for (Partition one : partitions) {
                one.guarded.close();
            }
        });
        for (Partition one : partitions) {
            one.stock.close();
        }
        if (crash != null) {
            end(partitions, crash);
            return;
        }
        findLosses();
        for (Partition one : partitions) {
            one.checkpoint = one.stock.checkpoint();
        }
        if (agent != null && agent.usedBytes() != 0) {
            throw new AssertionError(agent.usedBytes() + " bytes still count after the logs have closed");
        }
        checkStoreFiles(0);
        ended(true);
        wasSafeToRemove = isSafeToRemove;
    }

    /**
     * Lets the guarded twin take its part of a step. The stock twin comes next, and then {@link
     * #end}.
     *
     * @return null, or the crash that ends the step: the planned one, or that for a failed
     * directory
     */
    private Crash act(Crash planned, Action onGuarded) throws Exception {
        writeCheckpoints();
        Disk disk = twins.guardedDisk;
        Crash ifItFails = planned != null ? planned : new Crash(Integer.MAX_VALUE, null);
        disk.planCrash(ifItFails.afterCalls(), true);
        disk.runs.isBrokerActing = true;
        try {
            onGuarded.run();
            hasFailed = isOffline();
        } catch (InvocationTargetException e) {
            hasFailed = FailedDirectory.isShownBy(e.getCause(), disk.isLoading) && (disk.isLoading || isOffline());
            if (!hasFailed) {
                throw e;
            }
            story.add("  thrown: " + e.getCause());
            disk.loads.dropInterrupted();
        } finally {
            disk.runs.isBrokerActing = false;
        }
        if (planned == null && !hasFailed) {
            return null;
        }
        disk.takeImage();
        twins.stockDisk.planCrash(disk.kafkaCalls(), false);
        if (hasFailed) {
            twins.stockDisk.changeNoMoreSegmentsThan(disk);
        }
        return ifItFails;
    }

    /** Writes the stored recovery points into Kafka's file, where the agent reads them. */
    private void writeCheckpoints() throws IOException {
        List<Log.Checkpoint> all =
                partitions.stream().map(one -> one.checkpoint).toList();
        if (!all.equals(writtenCheckpoints)) {
            writtenCheckpoints = all;
            String lines = partitions.stream()
                    .map(one -> one.name.replace('-', ' ') + " " + one.checkpoint.recoveryPoint() + "\n")
                    .collect(Collectors.joining("", "0\n2\n", ""));
            for (Path logDir : twins.guardedDisk.logDirs) {
                Files.writeString(logDir.resolve("recovery-point-offset-checkpoint"), lines);
            }
        }
    }

    private boolean isOffline() {
        return partitions.stream().anyMatch(one -> one.guarded != null && one.guarded.isOffline());
    }

    /** @throws FailedDirectory if the guarded twin's log directory has failed in this step */
    private void end(List<Partition> changed, Crash crash) throws Exception {
        for (Partition one : partitions) {
            // Kafka stores a recovery point at once if it has fallen.
            one.checkpoint = one.checkpoint.min(one.stock.checkpoint());
        }
        if (crash == null) {
            compare(changed);
            return;
        }
        findLosses();
        twins.stockDisk.takeImage();
        twins.guardedDisk.exposeSnapshotsLike(twins.stockDisk);
        abandon();
        // Kafka never closes a log whose load has failed.
        if (partitions.stream().allMatch(one -> one.guarded != null)) {
            checkStoreFiles(0);
        }
        twins.guardedDisk.crash(crash.lossSeed());
        twins.stockDisk.crash(crash.lossSeed());
        ended(false);
        if (hasFailed) {
            twins.guardedDisk.shareUnfinishedSnapshots(twins.stockDisk);
            for (Partition one : partitions) {
                one.compareRecords();
            }
            throw new FailedDirectory();
        }
    }

    void abandon() throws Exception {
        if (agent != null) {
            // It writes no file, and frees the engine and the names in JMX for the next run.
            agent.stop();
        }
        for (Partition one : partitions) {
            for (Log log : new Log[] {one.guarded, one.stock}) {
                if (log != null) {
                    log.abandon();
                }
            }
        }
    }

    private void ended(boolean isClean) throws Exception {
        twins.guardedDisk.runs.endProcess();
        twins.saw("unpacked", agent == null ? 0 : agent.unpacks());
        wasClean = isClean;
        mergesInNextStep = false;
        wasSafeToRemove = false;
        withDamagedSnapshot = null;
        agent = null;
        for (Partition one : partitions) {
            one.guarded = null;
            one.stock = null;
        }
    }

    boolean runs() {
        return partitions.get(0).guarded != null;
    }

    void storeCheckpoints() throws Exception {
        for (Partition one : partitions) {
            one.checkpoint = one.stock.checkpoint();
        }
    }

    /**
     * @param changed these are compared in full, and the others only if their counts have moved
     */
    private void compare(List<Partition> changed) throws Exception {
        if (agent != null) {
            for (Partition one : partitions) {
                boolean isSettled = twins.guardedDisk.hasCleaned(one.guardedFolder) && !agent.hasBackgroundWork();
                if (changed.contains(one) || isSettled) {
                    one.bound.check(isSettled);
                }
            }
        }
        findLosses();
        for (Partition one : changed) {
            one.compareLogs();
        }
        for (Partition one : partitions) {
            if (changed.contains(one) || one.hasMoved()) {
                one.compareEntries(agent != null && agent.hasBackgroundWork());
            }
        }
        checkStoreFiles(countRuns());
        if (!changed.isEmpty()) {
            twins.saw("adopted file that was cleaned away", twins.guardedDisk.hasLoneLink() ? 1 : 0);
        }
    }

    /** Only the agent deletes the files that a crash has left. */
    private void checkStoreFiles(int runs) throws IOException {
        if (agent != null) {
            Disk disk = twins.guardedDisk;
            int files = 0;
            for (Path logDir : disk.logDirs) {
                files += Partition.files(logDir, Disk::isOfStore).size();
            }
            disk.runs.checkFiles(runs, files);
            twins.saw("more runs than open files", runs > StoreSizes.maxOpenFiles() ? 1 : 0);
        }
    }

    private void findLosses() throws Exception {
        List<String> lines = twins.log.size() == 0 ? List.of() : twins.takeLines();
        for (String line : lines) {
            story.add("  log: " + line);
            twins.saw(line.replaceFirst("^(Tollgate( [a-z]+){1,4}).*", "$1"), line.startsWith("Tollgate") ? 1 : 0);
            twins.saw("room left for Kafka", line.contains("must stay free for Kafka") ? 1 : 0);
        }
        stockLimit.setShare(agent == null ? 0 : harm.share());
        stockLimit.checkStep();
        boolean packsUnseen = agent != null && agent.packedEntries() > 0 && !stockLimit.mayHaveBeenExceeded();
        twins.saw("packed entries within the stock limit", packsUnseen ? 1 : 0);
        FailedDirectory.check(hasFailed, lines, twins, stockLimit);
        losses.findDiscarded();
        losses.findExpired(partitions);
        forgotten += losses.findLostFiles(lines, partitions);
        partitions.forEach(one -> one.mustForgetNobody = false);
        if (agent != null) {
            if (agent.faults() > 0 || lines.stream().anyMatch(line -> line.startsWith("Tollgate internal error"))) {
                throw new AssertionError("the agent has had an internal error");
            }
            if (agent.forgotten() != forgotten) {
                throw new AssertionError("Forgotten is " + agent.forgotten() + ", but the log says " + forgotten);
            }
            partitions.stream()
                    .filter(one -> !twins.guardedDisk.isSound(one.guardedFolder))
                    .forEach(one -> harm.noteBadDisk(one.name));
            harm.read(lines, twins.guardedDisk.isSound());
        } else if (!wasSafeToRemove) {
            partitions.forEach(one -> losses.findWithoutAgent(one, Excuse.START_WITHOUT_AGENT));
        } else if (withDamagedSnapshot != null) {
            losses.findWithoutAgent(withDamagedSnapshot, Excuse.DAMAGE_AFTER_SAFE_STOP);
        }
        twins.guardedDisk.endStep();
        twins.stockDisk.endStep();
    }
}
