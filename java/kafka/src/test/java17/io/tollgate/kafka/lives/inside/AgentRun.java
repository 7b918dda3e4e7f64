package io.tollgate.kafka.lives.inside;

import io.tollgate.kafka.hooks.BrokerCallbacks;
import io.tollgate.kafka.hooks.Runtimes;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.lives.Agent;
import io.tollgate.kafka.lives.Log;
import io.tollgate.kafka.lives.RawBatch;
import io.tollgate.kafka.lives.StoreSizes;
import io.tollgate.kafka.wiring.BudgetProbe;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** The product's own runtime behind the hooks, in a small heap and with the life's clock. */
public final class AgentRun implements Agent, Jvm {
    public static final class Starter implements Agent.Starter {
        public Starter() {}

        @Override
        public boolean hasZooKeeper() {
            return Starter.class.getResource("/kafka/zk/KafkaZkClient.class") != null;
        }

        @Override
        public Agent start(long heapBytes, LongSupplier wallMs, LongSupplier secrets, ToLongFunction<Path> freeBytes) {
            return new AgentRun(heapBytes, wallMs, secrets, freeBytes);
        }
    }

    private static final long TICK_MS = 60_000;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final long heapBytes;
    private final LongSupplier wallMs;
    private final LongSupplier secrets;
    private final ToLongFunction<Path> freeBytes;
    private final BudgetProbe probe;
    private final Leader leader = new Leader();
    /** The work of each thread, by its name. */
    private final Map<String, Runnable> threads = new TreeMap<>();

    private long nowMs;

    private AgentRun(long heapBytes, LongSupplier wallMs, LongSupplier secrets, ToLongFunction<Path> freeBytes) {
        this.heapBytes = heapBytes;
        this.wallMs = wallMs;
        this.secrets = secrets;
        this.freeBytes = freeBytes;
        probe = new BudgetProbe(Runtimes.start(this));
    }

    @Override
    public int freeDescriptors() {
        return StoreSizes.freeDescriptors();
    }

    @Override
    public void logsWillLoad(Map<String, String> settings) {
        Runtimes.logsWillLoad(settings);
    }

    @Override
    public void join(Map<String, String> settings) {
        Runtimes.created(leader, () -> {
            if (settings == null) {
                throw new IllegalStateException("unsupported Kafka version");
            }
            leader.properties.putAll(settings);
            return leader;
        });
    }

    @Override
    public void setStarting(boolean isStarting) {
        leader.isStarting = isStarting;
    }

    @Override
    public void change(Map<String, String> settings) {
        leader.change(settings);
    }

    @Override
    public Answer produce(Log log, RawBatch batch) {
        Leader.Request request = new Leader.Request((AnyLog) log, batch);
        if (BrokerCallbacks.interceptProduce(leader, request) != (request.answer != Answer.PASSES)) {
            throw new AssertionError("the request needs one answer, by the agent or by Kafka");
        }
        return request.answer;
    }

    @Override
    public Ticker startTicker(String name, LongSupplier tick, Consumer<Throwable> faults) {
        threads.put(name, () -> {
            try {
                tick.getAsLong();
            } catch (RuntimeException e) {
                faults.accept(e);
            }
        });
        return new Ticker() {
            @Override
            public void wake() {
                // The life decides when it gets a processor.
            }

            @Override
            public void close() {
                threads.remove(name);
            }
        };
    }

    @Override
    public void tick() {
        nowMs += TICK_MS;
        threads.values().forEach(Runnable::run);
    }

    @Override
    public boolean hasBackgroundWork() {
        return !tasks.isEmpty();
    }

    @Override
    public void runBackground() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Override
    public void packAll() {
        probe.packAll();
    }

    @Override
    public void stop() {
        BrokerCallbacks.closed(leader);
    }

    @Override
    public long packedEntries() {
        return probe.packedEntries();
    }

    @Override
    public long usedBytes() {
        return probe.usedBytes();
    }

    @Override
    public long unpacks() {
        return probe.unpacks();
    }

    @Override
    public long movableBytes() {
        return probe.usage().movable();
    }

    @Override
    public long pinnedBytes() {
        return usedBytes() - probe.usage().current(Kind.UNPACKED) - movableBytes();
    }

    @Override
    public long forgotten() {
        return probe.budget().loads().lost();
    }

    @Override
    public long faults() {
        return probe.faults();
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public long workingBytes() {
        return 0;
    }

    @Override
    public Reading afterCollection() {
        return new Reading(0, 0, heapBytes);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long wallMs() {
        return wallMs.getAsLong();
    }

    @Override
    public long secret() {
        return secrets.getAsLong();
    }

    @Override
    public void pause() {
        Thread.yield();
    }

    @Override
    public long freeBytes(Path directory) {
        return freeBytes.applyAsLong(directory);
    }

    @Override
    public long diskOf(Path directory) {
        return directory.endsWith("second") || directory.getParent().endsWith("second") ? 1 : 0;
    }

    @Override
    public Executor background() {
        return tasks::add;
    }
}
