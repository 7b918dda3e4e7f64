package io.tollgate.kafka.lives;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A broker and its stock twin. It does each step on both, and checks what the agent has said of it.
 * A loss needs a cause that the manual names, and a line in the log.
 */
final class Broker {
    /** What one of the twins does. */
    interface Step {
        void on(Log log) throws Exception;
    }

    private static final Pattern LOST = Pattern.compile("Tollgate has lost packed producers of (\\S+):");
    private static final String SHARE = "producer.id.quota.heap.share";
    private static final int FIRST_ENTRY_AT = 10;
    private static final int OPEN_TRANSACTIONS_BYTES = 100 * 600;

    final List<Partition> partitions = new ArrayList<>();
    /** Steps and lines of the log, for a failure. */
    final List<String> story = new ArrayList<>();

    /** Null while the broker runs without it. */
    Agent agent;
    /** Whether a file of the agent may be missing, damaged or unreadable. */
    boolean hasBadFile;

    private final Twins twins;
    /**
     * A crash came before their sync. Kafka may load such a snapshot, if it has to rebuild an
     * index.
     */
    private final Set<Path> torn = new HashSet<>();

    private final Random secrets;
    private final long heapBytes;
    private volatile long nowMs = 1_800_000_000_000L;
    private long latestMs = nowMs;
    private boolean wasClean = true;
    /** Whether the last stop was one after which a removal forgets nobody. */
    private boolean wasSafeToRemove = true;

    // Of the agent's current run:
    private boolean isGuarded;
    private double leastShare;
    private long forgotten;
    private boolean hasSaidForgetting;

    Broker(Twins twins, Random random, long heapBytes) throws Exception {
        this.twins = twins;
        this.secrets = new Random(random.nextLong());
        this.heapBytes = heapBytes;
        for (String name : List.of("orders-0", "events-0")) {
            partitions.add(new Partition(name, new Clients(random, this::nowMs), twins.guardedDisk, twins.stockDisk));
        }
    }

    long nowMs() {
        return nowMs;
    }

    void setClock(long timeMs) {
        nowMs = timeMs;
        latestMs = Math.max(latestMs, timeMs);
    }

    boolean wasSafeToRemove() {
        return wasSafeToRemove;
    }

    /** @param settings null if the agent does not guard the broker */
    void startAgent(Map<String, String> settings) throws Exception {
        agent = twins.agents.start(heapBytes, this::nowMs, secrets::nextLong);
        isGuarded = false;
        leastShare = 0.25;
        forgotten = 0;
        hasSaidForgetting = false;
        if (settings != null) {
            configure(settings);
        }
    }

    void configure(Map<String, String> settings) {
        isGuarded = true;
        double share =
                settings.getOrDefault(SHARE, "").matches("0\\.\\d+") ? Double.parseDouble(settings.get(SHARE)) : 1;
        leastShare = Math.min(leastShare, share);
        agent.configure(settings);
    }

    void tick() throws Exception {
        if (agent != null && isGuarded) {
            agent.tick();
            readLog();
            compare(List.of());
        }
    }

    /** Loads the logs, with the agent if one was started. */
    void load(List<Partition> order, Crash crash) throws Exception {
        boolean hasPacked = Files.exists(twins.guardedDisk.root.resolve("tollgate.packed"));
        Log.Opener kafka = agent != null ? twins.guardedKafka : twins.stockKafka;
        plan(crash);
        for (Partition one : order) {
            one.guarded = kafka.open(one.guardedFolder, this::nowMs, wasClean, one.checkpoint);
        }
        readLog();
        follow(crash);
        for (Partition one : order) {
            one.stock = twins.stockKafka.open(one.stockFolder, this::nowMs, wasClean, one.checkpoint);
        }
        if (agent == null && !wasSafeToRemove) {
            partitions.forEach(Partition::allowLoss);
        }
        if (agent != null && hasPacked && agent.usedBytes() > heapBytes + OPEN_TRANSACTIONS_BYTES) {
            throw new AssertionError("a start has taken " + agent.usedBytes() + " bytes of a heap of " + heapBytes);
        }
        twins.saw("loaded packed", agent == null ? 0 : agent.packedEntries());
        wasSafeToRemove = false;
        end(partitions, crash);
    }

    /** @param crash null, or one that comes within the step */
    void step(Partition partition, Step step, Crash crash) throws Exception {
        long recoveryPoint = partition.guarded.checkpoint().recoveryPoint();
        plan(crash);
        step.on(partition.guarded);
        if (agent != null && !hasBadFile) {
            // Retention moves it to the log's start, but Kafka loads no snapshot up to there.
            Log.Checkpoint after = partition.guarded.checkpoint();
            checkSynced(partition, Math.max(recoveryPoint, after.startOffset()), after.recoveryPoint());
        }
        readLog();
        follow(crash);
        step.on(partition.stock);
        end(List.of(partition), crash);
    }

    /** No recovery writes the snapshots again that the recovery point has passed. */
    private void checkSynced(Partition partition, long before, long after) throws Exception {
        for (long offset :
                Partition.snapshots(partition.guardedFolder).subSet(before, false, Math.max(before, after), true)) {
            Path file = partition.guardedFolder.resolve("%020d.tollgate".formatted(offset));
            // The link is the first entry. A whole snapshot may have a stale file beside it.
            ByteBuffer snapshot =
                    ByteBuffer.wrap(Files.readAllBytes(Partition.snapshot(partition.guardedFolder, offset)));
            boolean isSplit = snapshot.limit() > FIRST_ENTRY_AT + Long.BYTES && snapshot.getLong(FIRST_ENTRY_AT) == -1;
            if (isSplit && !twins.guardedDisk.isSynced(file)) {
                throw new AssertionError("the recovery point has moved to " + after + " before the sync of " + file);
            }
        }
    }

    /** The agent's thread for its files. */
    void tidy(Crash crash) throws Exception {
        plan(crash);
        if (agent != null) {
            agent.runBackground();
        }
        readLog();
        follow(crash);
        end(List.of(), crash);
    }

    /** @return the answer of both */
    String request(Partition partition, RawBatch batch, short transactionVersion) throws Exception {
        partition.willWrite(List.of(batch));
        String answer = partition.guarded.appendAsLeader(batch, transactionVersion);
        partition.assertSame("answer to " + batch, partition.stock.appendAsLeader(batch, transactionVersion), answer);
        readLog();
        compare(List.of());
        return answer;
    }

    void stop(Crash crash) throws Exception {
        tick();
        compare(partitions);
        boolean isSafeToRemove =
                agent != null && isGuarded && agent.packedEntries() == 0 && agent.usedBytes() <= leastShare * heapBytes;
        plan(crash);
        if (agent != null) {
            agent.stop();
        }
        for (Partition one : partitions) {
            one.guarded.close();
        }
        readLog();
        follow(crash);
        for (Partition one : partitions) {
            one.stock.close();
        }
        if (crash != null) {
            end(partitions, crash);
            return;
        }
        for (Partition one : partitions) {
            one.checkpoint = one.stock.checkpoint();
        }
        if (agent != null && agent.usedBytes() != 0) {
            throw new AssertionError(agent.usedBytes() + " bytes still count after the logs have closed");
        }
        ended(true);
        wasSafeToRemove = isSafeToRemove;
    }

    private void plan(Crash crash) {
        if (crash != null) {
            twins.guardedDisk.planCrash(crash.afterCalls(), true);
        }
    }

    private void follow(Crash crash) throws Exception {
        if (crash != null) {
            twins.guardedDisk.takeImage();
            twins.stockDisk.planCrash(twins.guardedDisk.kafkaCalls(), false);
        }
    }

    private void end(List<Partition> changed, Crash crash) throws Exception {
        for (Partition one : partitions) {
            // Kafka stores a recovery point at once if it has fallen.
            one.checkpoint = one.checkpoint.min(one.stock.checkpoint());
        }
        if (crash == null) {
            compare(changed);
            return;
        }
        twins.stockDisk.takeImage();
        twins.stockDisk.syncSnapshotsLike(twins.guardedDisk);
        abandon();
        torn.addAll(twins.guardedDisk.crash(crash.lossSeed()));
        twins.stockDisk.crash(crash.lossSeed());
        ended(false);
    }

    void abandon() throws Exception {
        for (Partition one : partitions) {
            for (Log log : new Log[] {one.guarded, one.stock}) {
                if (log != null) {
                    log.abandon();
                }
            }
        }
    }

    private void ended(boolean isClean) {
        twins.saw("unpacked", agent == null ? 0 : agent.unpackings());
        wasClean = isClean;
        wasSafeToRemove = false;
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
     * @param changed these are compared in full. The agent may have removed entries of the others
     */
    private void compare(List<Partition> changed) throws Exception {
        for (Partition one : partitions) {
            if (changed.contains(one) || one.guarded.producerIdCount() != one.stock.producerIdCount()) {
                twins.saw("allowed difference", one.compare(latestMs));
            }
        }
    }

    private void readLog() throws Exception {
        boolean hasLost = false;
        for (String line : twins.log.size() == 0 ? List.<String>of() : twins.takeLines()) {
            story.add("  log: " + line);
            twins.saw(line.replaceFirst("^(Tollgate( [a-z]+){1,4}).*", "$1"), line.startsWith("Tollgate") ? 1 : 0);
            hasSaidForgetting |= line.startsWith("Tollgate forgets");
            Matcher lost = LOST.matcher(line);
            if (lost.lookingAt()) {
                withBadFile(lost.group(1), line).allowLoss();
                hasLost = true;
            }
        }
        if (agent != null) {
            checkCounters(hasLost);
        }
    }

    private Partition withBadFile(String name, String line) {
        if (!hasBadFile && torn.stream().noneMatch(file -> line.contains(file.toString()))) {
            throw new AssertionError("the agent misses a file, although the disk has had no such error");
        }
        return partitions.stream()
                .filter(one -> one.name.equals(name))
                .findAny()
                .orElseThrow();
    }

    private void checkCounters(boolean hasLost) {
        if (agent.faults() > 0) {
            throw new AssertionError("the agent has had an internal error");
        }
        boolean hasForgotten = agent.forgotten() > forgotten;
        forgotten = agent.forgotten();
        if (!hasForgotten || hasLost && !hasSaidForgetting) {
            return;
        }
        if (!hasSaidForgetting) {
            throw new AssertionError("the agent has forgotten entries, and its log does not say so");
        }
        long livingBytes =
                partitions.stream().mapToLong(one -> one.livingBytes(nowMs)).sum();
        if (!hasLost && livingBytes <= leastShare * heapBytes) {
            throw new AssertionError(
                    "the agent has forgotten entries, although those that have not expired take at most " + livingBytes
                            + " bytes of a heap of " + heapBytes);
        }
        partitions.forEach(Partition::allowLoss);
    }
}
