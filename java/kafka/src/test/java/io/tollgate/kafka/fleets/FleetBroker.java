package io.tollgate.kafka.fleets;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.admit.Guard;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.fleets.Traffic.Producer;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import io.tollgate.kafka.wiring.HeapBudget;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.management.ObjectName;

/** The agent's own guard, with default settings and in simulated time. A request is a producer. */
final class FleetBroker extends FakeBroker implements Jvm, AutoCloseable {
    final LiveQuotas quotas = new LiveQuotas();
    /** The time since the fleet's start. */
    long elapsedMs;

    /**
     * {@code LiveQuotas} passes the real time to the engine, so this time must not be behind it.
     */
    private final long originMs = Clock.nowMs();

    private final long seed;
    private final List<LongSupplier> ticks = new ArrayList<>();
    private final Guard guard;

    FleetBroker(long seed) {
        this.seed = seed;
        Settings settings = Settings.DEFAULTS;
        Parts parts = new Parts();
        OldProducers old = new OldProducers(parts, heapBytes(), this::nowMs);
        HeapBudget budget = new HeapBudget(this, parts, old, () -> true);
        guard = new Guard(this, assertDoesNotThrow(() -> settings.engine(seed)), settings, quotas, old, budget, null);
    }

    boolean passes(Producer producer) {
        return !guard.interceptProduce(producer);
    }

    /** Lets the agent's threads run. */
    void tick() {
        ticks.forEach(LongSupplier::getAsLong);
    }

    Object attribute(String name) {
        return assertDoesNotThrow(
                () -> ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(guard.jmxName()), name));
    }

    @Override
    public void close() {
        guard.close();
    }

    @Override
    public String user(Object request) {
        return ((Producer) request).user();
    }

    @Override
    public Client client(Object request) {
        return ((Producer) request).client();
    }

    @Override
    public long producerId(Object request) {
        return ((Producer) request).id();
    }

    @Override
    public List<Batch> batches(Object request) {
        return List.of(new Batch(((Producer) request).topic(), 0, producerId(request), 0, 1));
    }

    @Override
    public boolean isTransactional(Object request) {
        return ((Producer) request).app().style() == IdStyle.JAVA_TRANSACTIONAL;
    }

    @Override
    public Presence presence(Batch batch) {
        return Presence.ABSENT;
    }

    @Override
    public void refuse(Object request, short errorCode, String message, Throttle throttle) {}

    @Override
    public Ticker startTicker(String name, LongSupplier tick, Consumer<Throwable> faults) {
        ticks.add(tick);
        return new Ticker() {
            @Override
            public void wake() {}

            @Override
            public void close() {}
        };
    }

    @Override
    public int freeDescriptors() {
        return 100_000;
    }

    @Override
    public long heapBytes() {
        return 1L << 30;
    }

    @Override
    public Reading afterCollection() {
        return new Reading(0, 0, heapBytes());
    }

    @Override
    public long nowMs() {
        return originMs + elapsedMs;
    }

    @Override
    public long wallMs() {
        return nowMs();
    }

    @Override
    public long secret() {
        return seed;
    }

    @Override
    public Executor background() {
        return Runnable::run;
    }
}
