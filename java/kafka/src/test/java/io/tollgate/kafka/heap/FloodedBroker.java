package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.report.Context;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Kafka's side of a {@link Scenario}: logs, a coordinator and sensors around the real budget. It
 * keeps its own books of what was refused and forgotten.
 */
final class FloodedBroker implements AutoCloseable {
    /** A transactional ID with this name takes as much as so many packed entries, or a little less. */
    static final int ENTRIES_FOR_ID = 11;

    private static final String ID = "n".repeat(29);

    /**
     * This broker leads the first log. The others stand for the partitions that it follows: their
     * leaders are in the same state, so they decide alike.
     */
    record Partition(List<FakeLog> logs) {
        FakeLog led() {
            return logs.get(0);
        }
    }

    private record Transaction(Partition partition, long producerId, long timeoutMs) {}

    final FakeMachine machine;
    final List<List<Partition>> topics = new ArrayList<>();
    final List<FakeLog> logs = new ArrayList<>();
    final Map<String, String> settings;
    HeapBudget budget;

    // Since the latest start:
    long refused;
    long forgotten;
    /** Those that were used within the least idle time. */
    long forgottenActive;

    private final Scenario scenario;
    private final Random random;
    private final Map<FakeLog, Map<Long, Long>> usedMs = new HashMap<>();
    private final Queue<Transaction> open = new ArrayDeque<>();
    private final Queue<Long> idsExpireMs = new ArrayDeque<>();
    private BudgetMember member;
    private FakeTicker ticker;
    private long minIdleMs;
    private long nextProducerId = 1_000_000;
    private long requests;

    FloodedBroker(Scenario scenario, Random random) {
        this.scenario = scenario;
        this.random = random;
        this.machine = new FakeMachine(scenario.heapBytes(), random::nextLong);
        this.settings = new HashMap<>(scenario.settings());
        for (Scenario.Topic topic : scenario.topics()) {
            topics.add(IntStream.range(0, topic.partitions())
                    .mapToObj(i -> partition(topic.name(), topic.replicas(), topic.isCompacted()))
                    .toList());
        }
        start();
    }

    private Partition partition(String topic, int replicas, boolean isCompacted) {
        List<FakeLog> copies = new ArrayList<>();
        for (int i = 0; i < replicas; i++) {
            FakeLog log = new FakeLog(topic, logs.size() + 64 * random.nextInt(1 << 20));
            log.replicas = i == 0 ? replicas : 0;
            log.isCompacted = isCompacted;
            log.beforeUnpacking = same -> budget.events().willUnpack(log);
            log.afterRemoval = id -> removed(log, id);
            usedMs.put(log, new HashMap<>());
            logs.add(log);
            copies.add(log);
        }
        return new Partition(copies);
    }

    /** With one replica, which this broker leads. */
    Partition addTopic(String name) {
        Partition partition = partition(name, 1, false);
        open(partition.led());
        return partition;
    }

    private void removed(FakeLog log, long producerId) {
        long idleMs = machine.nowMs - usedMs.get(log).remove(producerId);
        forgotten++;
        forgottenActive += idleMs < minIdleMs ? 1 : 0;
    }

    private void start() {
        Settings read = read();
        budget = machine.budget();
        ticker = new FakeTicker(budget);
        member = new BudgetMember(Context.of(read), budget, machine, user -> "clients of " + user);
        member.join(read);
        logs.forEach(this::open);
        refused = 0;
        forgotten = 0;
        forgottenActive = 0;
    }

    private void open(FakeLog log) {
        // As a load does.
        budget.usage.addEntries(log.entries());
        budget.events().opened(log, log, () -> log.isCompacted);
    }

    private Settings read() {
        minIdleMs = Long.parseLong(settings.get("producer.id.quota.min.idle.ms"));
        return Simulation.settings(settings);
    }

    void restart() {
        logs.forEach(budget.events()::closed);
        member.close();
        machine.sensors.clear();
        start();
    }

    void change(String key, Object value) {
        settings.put(key, value.toString());
        member.change(read());
    }

    /** Each partition gets a new leader, and this broker leads another one in its place. */
    void moveLeaders() {
        for (Partition partition : topics.stream().flatMap(List::stream).toList()) {
            Collections.rotate(partition.logs, 1);
            for (FakeLog log : partition.logs) {
                log.replicas = log == partition.led() ? partition.logs.size() : 0;
                log.leaderEpoch++;
            }
        }
    }

    /** Kafka ends old transactions and IDs, and the budget's thread runs if it is due. */
    void advance(long ms) {
        machine.nowMs += ms;
        while (!open.isEmpty() && open.peek().timeoutMs <= machine.nowMs) {
            Transaction ended = open.remove();
            commit(ended.partition, ended.producerId);
        }
        while (!idsExpireMs.isEmpty() && idsExpireMs.peek() <= machine.nowMs) {
            idsExpireMs.remove();
            machine.transactionalIds -= ENTRIES_FOR_ID;
        }
        ticker.tickIfDue();
    }

    private boolean passes(int throttleMs) {
        if (++requests % scenario.lag() == 0) {
            ticker.tickIfDue();
        }
        refused += throttleMs > 0 ? 1 : 0;
        return throttleMs == 0;
    }

    long countedRefusals() {
        return member.guard().refusals();
    }

    /** A new producer writes a batch to each partition. Returns whether it passed. */
    boolean produce(String user, long address, String clientId, List<Partition> partitions) {
        HeapGuard guard = member.guard();
        Applicant who = guard.applicant(clientId, user, address, false);
        if (!passes(guard.waitMs(who, partitions.size(), machine.nowMs))) {
            return false;
        }
        long producerId = nextProducerId++;
        guard.admit(who, producerId, partitions.size(), machine.nowMs);
        machine.sensors.record(clientId, machine.wallMs());
        partitions.forEach(partition -> append(partition, producerId));
        return true;
    }

    /** A batch of a known producer. */
    void append(Partition partition, long producerId) {
        partition.logs.forEach(log -> write(log, producerId, () -> log.append(producerId, machine.wallMs())));
    }

    /** A leader without the agent has admitted a new producer. */
    void replicate(FakeLog log) {
        long producerId = nextProducerId++;
        passes(0);
        write(log, producerId, () -> log.append(producerId, machine.wallMs()));
    }

    /** A new producer with an old transactional ID begins a transaction. Returns whether it passed. */
    boolean transact(String user, long address, List<Partition> partitions, boolean commits) {
        HeapGuard guard = member.guard();
        Applicant who = new Applicant(user, address, true);
        long producerId = nextProducerId++;
        List<Opening> openings = partitions.stream()
                .map(one -> new Opening(producerId, one.led().topic(), one.led().partition()))
                .toList();
        if (guard.limitsOpenings() && !passes(guard.openInLogs(who, openings, machine.nowMs))
                || !passes(guard.waitMs(who, partitions.size(), machine.nowMs))) {
            return false;
        }
        guard.admit(who, producerId, partitions.size(), machine.nowMs);
        for (Partition partition : partitions) {
            for (FakeLog log : partition.logs) {
                write(log, producerId, () -> log.beginTransaction(producerId));
                synchronized (log) {
                    budget.events().began(log);
                }
            }
            if (commits) {
                commit(partition, producerId);
            } else {
                long timeoutMs = machine.nowMs + scenario.ms(scenario.transactionWindows());
                open.add(new Transaction(partition, producerId, timeoutMs));
            }
        }
        return true;
    }

    private void commit(Partition partition, long producerId) {
        partition.logs.forEach(log -> write(log, producerId, () -> log.commit(producerId, machine.wallMs())));
    }

    /** Returns whether it passed. */
    boolean newTransactionalId(String user, long address) {
        Applicant who = new Applicant(user, address, true);
        if (!passes(member.guard().waitMsForTransactionalId(who, ID, machine.nowMs))) {
            return false;
        }
        member.guard().admitTransactionalId(who, ID, machine.nowMs);
        machine.transactionalIds += ENTRIES_FOR_ID;
        idsExpireMs.add(machine.nowMs + scenario.ms(scenario.transactionalIdWindows()));
        return true;
    }

    private void write(FakeLog log, long producerId, BooleanSupplier append) {
        synchronized (log) {
            usedMs.get(log).put(producerId, machine.nowMs);
            if (append.getAsBoolean()) {
                budget.events().added(log, producerId);
            }
        }
    }

    /** By the logs and the coordinator, and not by what the budget believes. */
    long stateBytes() {
        long ofLogs = logs.stream().mapToLong(log -> Size.of(log).all()).sum();
        return ofLogs + machine.transactionalIds * FakeLog.PACKED_BYTES;
    }

    /** What a new producer of this flood adds, if all goes through. */
    double bytesOfProducer(Scenario.Flood flood) {
        int entries = flood.width() * scenario.topics().get(flood.topic()).replicas();
        return switch (flood.kind()) {
            case ENTRIES, COMMITTED_TRANSACTIONS -> entries * FakeLog.PACKED_BYTES;
            case OPEN_TRANSACTIONS -> entries * ObjectSizes.HERE.openTransaction();
            case TRANSACTIONAL_IDS -> ENTRIES_FOR_ID * FakeLog.PACKED_BYTES;
            case SENSORS -> FakeSensors.BYTES;
            case REPLICATED_ENTRIES -> FakeLog.PACKED_BYTES;
        };
    }

    @Override
    public void close() {
        member.close();
    }
}
