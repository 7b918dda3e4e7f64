package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.admit.Guard;
import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.sim.FakeRequests.Request;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.status.Advice;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.management.ObjectName;

/**
 * Kafka's side of a broker in simulated time: logs, a coordinator and sensors around the product's
 * own guard and budget. Each method for a request returns whether it passed.
 */
public final class SimulatedBroker implements AutoCloseable {
    /** The size of a transactional ID, as a multiple of {@link FakeLog#PACKED_BYTES}. */
    static final int ENTRIES_FOR_ID = 11;

    private record Due(long timeMs, Runnable action) {}

    public final FakeMachine machine;
    public final List<FakeLog> logs = new ArrayList<>();
    public HeapBudget budget;
    public final FakeDisk disk = new FakeDisk();
    /** Whether each later log keeps its records, which {@link #crash} needs. */
    public boolean keepsRecords;

    /** The agent's threads get a processor after this number of requests, and when time passes. */
    public int lag = Integer.MAX_VALUE;
    /** The batches that a fetcher appends after each slice that the background thread moves. */
    public int fetchedDuringMove;
    /** Runs after each such group of batches. */
    Runnable afterArrivals = () -> {};
    /** The time of the records that clients write, as an offset from the broker's. */
    public long recordsAheadMs;

    Runnable afterRefusal = () -> {};
    /** Runs after a crash, when the logs have loaded and the dynamic configs have yet to come. */
    public Runnable duringStartup = () -> {};

    private final FakeRequests requests = new FakeRequests();
    /**
     * This broker leads the first log of each list. The others stand for partitions that it
     * follows. Their leaders are in the same state, so they decide alike.
     */
    private final Map<FakeLog, List<FakeLog>> replicas = new HashMap<>();

    private final Queue<Due> timeouts = new ArrayDeque<>();
    private final Queue<Due> expiries = new ArrayDeque<>();
    private Settings settings;
    private Guard guard;
    /** The number of coordinators whose state this one holds, itself included. */
    private int coordinators = 1;

    private long nextProducerId = 1_000_000;
    private long received;

    public SimulatedBroker(FakeMachine machine, Settings settings) {
        this.machine = machine;
        this.settings = settings;
        start();
    }

    private void start() {
        budget = machine.budget();
        requests.refused = 0;
        guard = new Guard(
                requests,
                assertDoesNotThrow(() -> settings.engine(machine.secret())),
                settings,
                new LiveQuotas(),
                machine.oldProducers,
                budget,
                machine);
    }

    /** Returns a probe for the budget of the latest startup. */
    public BudgetProbe probe() {
        return new BudgetProbe(budget);
    }

    private void open(FakeLog log) {
        // As a load does.
        probe().usage().addEntries(log.entries());
        log.open(budget);
    }

    /** The logs keep their entries, as with a clean stop. */
    public void restart() {
        stop();
        start();
        logs.forEach(this::open);
    }

    /** Kafka replays each log from its start. */
    public void crash() {
        stop();
        List<List<PackedEntry>> records = logs.stream().map(FakeLog::erase).toList();
        machine.isStarting = true;
        start();
        for (int i = 0; i < logs.size(); i++) {
            FakeLog log = logs.get(i);
            records.get(i).forEach(record -> copy(log, record));
            log.open(budget);
        }
        duringStartup.run();
        machine.isStarting = false;
        advance(0);
    }

    private void stop() {
        guard.close();
        logs.forEach(log -> budget.events().closed(log.in(budget)));
        logs.forEach(log -> log.verifications.clear());
        machine.sensors.clear();
    }

    /** A follower copies records as fast as it can. */
    public void catchUp(FakeLog log, List<PackedEntry> records) {
        Iterator<PackedEntry> next = records.iterator();
        fetch(records.size(), () -> copy(log, next.next()));
    }

    private void copy(FakeLog log, PackedEntry record) {
        synchronized (log) {
            if (log.copy(record)) {
                budget.events().added(log.in(budget), record.producerId());
            }
            if (record.hasOpenTransaction()) {
                budget.events().began(log.in(budget));
            }
        }
    }

    /** A fetcher appends this number of batches. It does not wait for the end of a tick. */
    public void fetch(int batches, Runnable append) {
        Queue<Runnable> left = new ArrayDeque<>(Collections.nCopies(batches, append));
        while (!left.isEmpty()) {
            if (++received % lag == 0) {
                tickWithArrivals(() -> runFirst(fetchedDuringMove, left));
            }
            runFirst(1, left);
        }
    }

    private static void runFirst(int count, Queue<Runnable> actions) {
        for (int i = 0; i < count && !actions.isEmpty(); i++) {
            actions.remove().run();
        }
    }

    /** @param arrivals runs after each slice that the background thread moves */
    public void tickWithArrivals(Runnable arrivals) {
        AtomicLong seen = new AtomicLong(stored());
        machine.duringPause = () -> {
            // A fetcher that assists pauses, too, but cannot append meanwhile.
            boolean isFetcher = logs.stream().anyMatch(Thread::holdsLock);
            if (!isFetcher && stored() > seen.get()) {
                arrivals.run();
                afterArrivals.run();
                seen.set(stored());
            }
        };
        machine.tickIfDue();
        machine.duringPause = () -> {};
    }

    /** By the logs, and not by what the budget believes. */
    public long stored() {
        return logs.stream().mapToLong(FakeLog::stored).sum();
    }

    /**
     * Returns the number of entries that the logs have got and no longer have, expired ones too.
     */
    public long missing() {
        return logs.stream().mapToLong(log -> log.added - log.entries()).sum();
    }

    /** Whether the agent has failed the log directory. */
    public boolean isOffline() {
        return logs.stream().anyMatch(log -> log.failure != null);
    }

    /** Returns the records of new producers, evenly spread over a time that has just ended. */
    public List<PackedEntry> history(int producers, long spanMs, int weight) {
        FakeLog leader = new FakeLog("leader", 0);
        leader.weight = weight;
        leader.records = new ArrayList<>();
        for (int left = producers; left > 0; left--) {
            leader.append(newProducerId(), machine.wallMs() + recordsAheadMs - spanMs * left / producers);
        }
        return leader.records;
    }

    /** Returns a JMX attribute that is a text. */
    public String text(String attribute) {
        return (String) assertDoesNotThrow(() ->
                ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(guard.jmxName()), attribute));
    }

    void change(Settings next) {
        settings = next;
        guard.change(next);
    }

    /** Adds a log directory on a file system of its own. */
    public FakeDisk addDisk() {
        FakeDisk added = new FakeDisk();
        machine.otherDisks.add(added);
        return added;
    }

    /** @return its logs; this broker leads the first */
    public List<FakeLog> addPartition(String topic, int copies) {
        return addPartition(topic, copies, disk);
    }

    public List<FakeLog> addPartition(String topic, int copies, FakeDisk onDisk) {
        List<FakeLog> all = new ArrayList<>();
        for (int i = 0; i < copies; i++) {
            FakeLog log = new FakeLog(topic, logs.size());
            log.replicas = i == 0 ? copies : 0;
            log.isFirstOrSecondReplica = i < 2;
            log.beforeUnpacking = same -> budget.events().willUnpack(log.in(budget));
            log.records = keepsRecords ? new ArrayList<>() : null;
            onDisk.add(log);
            logs.add(log);
            all.add(log);
            replicas.put(log, all);
            open(log);
        }
        return all;
    }

    /**
     * Another broker stands alone in its rack. It is next in line for all the given coordinators,
     * which include itself and this one. They are all alike.
     */
    void addLoneBroker(int allCoordinators) {
        int lone = 0;
        machine.coordinatorReplicas = IntStream.range(0, allCoordinators)
                .mapToObj(leader -> List.of(leader, leader == lone ? 1 : lone))
                .toList();
    }

    /** Each partition gets a new leader, and this broker leads another one in its place. */
    void moveLeaders() {
        List<FakeLog> led = logs.stream().filter(log -> log.replicas > 0).toList();
        for (FakeLog log : led) {
            List<FakeLog> all = replicas.get(log);
            Collections.rotate(all, 1);
            for (FakeLog replica : all) {
                replica.replicas = replica == all.get(0) ? all.size() : 0;
                replica.leaderEpoch++;
            }
        }
    }

    /** The coordinator loads the state of those for which it is next in line. They are like it. */
    void failOver() {
        coordinators = coordinatorsAfterFailover();
        machine.coordinated = coordinators;
        machine.transactionalIds *= coordinators;
        machine.partitionBytes *= coordinators;
    }

    /** Kafka ends old transactions and IDs, and the agent's threads run if they are due. */
    public void advance(long ms) {
        machine.nowMs += ms;
        for (Queue<Due> queue : List.of(timeouts, expiries)) {
            while (!queue.isEmpty() && queue.peek().timeMs <= machine.nowMs) {
                queue.remove().action.run();
            }
        }
        machine.tickIfDue();
        machine.runFileTasks();
    }

    /** Kafka's own check for expired producers and verifications. */
    public void expire() {
        long wallMs = machine.wallMs();
        for (FakeLog log : logs) {
            synchronized (log) {
                budget.events().willExpire(log.in(budget), wallMs);
                log.expireUnpacked(wallMs);
                budget.events().hasExpired(log.in(budget));
            }
        }
    }

    public long newProducerId() {
        return nextProducerId++;
    }

    private boolean passes(Predicate<Object> intercepts, Request request) {
        if (++received % lag == 0) {
            machine.tickIfDue();
        }
        if (intercepts.test(request)) {
            afterRefusal.run();
            return false;
        }
        machine.sensors.record(request.sender().client().id(), machine.wallMs());
        return true;
    }

    /** A batch for each of the partitions. */
    public boolean produce(Sender sender, long producerId, List<FakeLog> partitions) {
        boolean passes = passes(guard::interceptProduce, new Request(sender, producerId, partitions, false));
        if (passes) {
            partitions.forEach(led -> replicas.get(led).forEach(log -> append(log, producerId)));
        }
        return passes;
    }

    /** The same in a transaction, which stays open until it is committed or times out. */
    public boolean begin(Sender sender, long producerId, List<FakeLog> partitions) {
        if (!verify(sender, producerId, partitions)) {
            return false;
        }
        for (FakeLog led : partitions) {
            led.verifications.remove(producerId);
            replicas.get(led).forEach(log -> beginTransaction(log, producerId));
        }
        atTimeout(() -> commit(producerId, partitions));
        return true;
    }

    /** The same for batches that the coordinator does not confirm. */
    public boolean verify(Sender sender, long producerId, List<FakeLog> partitions) {
        boolean passes = passes(guard::interceptProduce, new Request(sender, producerId, partitions, true));
        if (passes) {
            partitions.forEach(log -> verify(log, producerId));
        }
        return passes;
    }

    public void verify(FakeLog log, long producerId) {
        synchronized (log) {
            boolean isNew = log.verifications.putIfAbsent(producerId, machine.wallMs()) == null;
            budget.events().verifies(log.in(budget), producerId, isNew);
        }
    }

    public void commit(long producerId, List<FakeLog> partitions) {
        for (FakeLog partition : partitions) {
            for (FakeLog log : replicas.get(partition)) {
                if (log.isOpen(producerId)) {
                    write(log, producerId, () -> log.commit(producerId, machine.wallMs()));
                }
            }
        }
    }

    /** A client adds partitions to its transaction at the coordinator, and never ends it. */
    public boolean addPartitions(Sender sender, long producerId, List<FakeLog> partitions) {
        boolean passes = passes(guard::interceptAddToTransaction, new Request(sender, producerId, partitions, true));
        if (passes) {
            long bytes = (long) partitions.size() * ObjectSizes.HERE.partition();
            int before = coordinators;
            machine.partitionBytes += bytes;
            atTimeout(() -> machine.partitionBytes -= bytes * coordinators / before);
        }
        return passes;
    }

    private void atTimeout(Runnable action) {
        timeouts.add(new Due(machine.nowMs + settings.kafka().transactionMs(), action));
    }

    /** A client asks for a new transactional ID, and gets this producer ID with it. */
    public boolean init(Sender sender, long producerId) {
        boolean passes = passes(guard::interceptInit, new Request(sender, producerId, List.of(), true));
        if (passes) {
            int before = coordinators;
            machine.transactionalIds += ENTRIES_FOR_ID;
            expiries.add(new Due(
                    machine.nowMs + settings.kafka().transactionalIdMs(),
                    () -> machine.transactionalIds -= ENTRIES_FOR_ID * coordinators / before));
        }
        guard.initHandled();
        return passes;
    }

    /** A batch from a leader without the agent. */
    public void replicate(FakeLog log, long producerId) {
        if (++received % lag == 0) {
            machine.tickIfDue();
        }
        append(log, producerId);
    }

    /** A batch that the guard does not see. */
    public void append(FakeLog log, long producerId) {
        write(log, producerId, () -> log.append(producerId, machine.wallMs() + recordsAheadMs));
    }

    /** The same for the first batch of a transaction. */
    public void beginTransaction(FakeLog log, long producerId) {
        synchronized (log) {
            write(log, producerId, () -> log.beginTransaction(producerId));
            budget.events().began(log.in(budget));
        }
    }

    /** @param change returns whether it has added an entry */
    public void write(FakeLog log, long producerId, BooleanSupplier change) {
        synchronized (log) {
            if (change.getAsBoolean()) {
                budget.events().added(log.in(budget), producerId);
            }
        }
    }

    /** Returns the number of refused requests since the latest startup. */
    public long refused() {
        return requests.refused;
    }

    /** As an operator reads it. */
    public long jmx(String attribute) {
        return assertDoesNotThrow(() -> (Long)
                ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(guard.jmxName()), attribute));
    }

    public Advice status() {
        return Advice.of(guard.jmxName());
    }

    /** By the logs and the coordinator, and not by what the budget believes. */
    public long stateBytes() {
        long bytes = coordinatorBytes();
        for (FakeLog log : logs) {
            bytes += Size.of(log).all();
        }
        return bytes;
    }

    /** Returns the bytes of transaction state, which can be neither packed nor moved. */
    public long transactionBytes() {
        long bytes = coordinatorBytes();
        for (FakeLog log : logs) {
            bytes += Size.of(log).transactionBytes();
        }
        return bytes;
    }

    /** Returns the transaction state after a failover, on the lone broker if there is one. */
    public long transactionBytesAfterFailover() {
        int max = Math.max(coordinatorsAfterFailover(), machine.coordinatorReplicas.size());
        return transactionBytes() + coordinatorBytes() * (max - coordinators) / coordinators;
    }

    public long stateBytesAfterFailover() {
        return stateBytes() - transactionBytes() + transactionBytesAfterFailover();
    }

    private int coordinatorsAfterFailover() {
        return (int) logs.stream()
                .filter(log -> log.topic().equals(Coordinator.TOPIC) && log.isFirstOrSecondReplica)
                .count();
    }

    private long coordinatorBytes() {
        return machine.transactionalIds * FakeLog.PACKED_BYTES + machine.partitionBytes;
    }

    @Override
    public void close() {
        guard.close();
        logs.forEach(log -> log.producers().store().close());
        disk.close();
        machine.otherDisks.forEach(FakeDisk::close);
    }
}
