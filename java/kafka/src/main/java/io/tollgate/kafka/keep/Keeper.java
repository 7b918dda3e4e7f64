package io.tollgate.kafka.keep;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.keep.disk.Storage;
import io.tollgate.kafka.keep.list.Listings;
import io.tollgate.kafka.keep.load.CleanerBuffer;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.keep.pack.HeapSteps;
import io.tollgate.kafka.keep.plan.ForcedPacking;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.BackgroundThread;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.StockLimit.StockHeap;
import java.util.function.BooleanSupplier;

/**
 * Keeps the producer state of a JVM within its heap, and loses none of it. This class puts together
 * the parts that pack, move, save and load entries, and follows the brokers from their startup to
 * their shutdown.
 */
public final class Keeper {
    private final HeapState heap;
    private final Storage storage;
    private final HeapSteps steps;
    private final Listings listings;
    private final CleanerBuffer cleanerBuffer;
    private final SnapshotLoads loads;
    private final LogEvents events;
    private final Tick tick;

    /**
     * Creates a keeper that is off until {@link #configure} is called.
     *
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public Keeper(HeapState heap, KeepListener listener, BooleanSupplier canPack) {
        this.heap = heap;
        storage = new Storage(heap, listener, canPack);
        steps = HeapSteps.of(heap, listener, storage.dependence());
        listings = Listings.of(heap, listener);
        cleanerBuffer = new CleanerBuffer(
                heap.jvm(), () -> heap.planner().latest(Phase.LOADING).policy(), heap.usage()::allAsUnpacked);
        loads = new SnapshotLoads(heap, listener, steps.packer(), storage, cleanerBuffer);
        events = new LogEvents(heap, listener, steps.packer(), storage, listings.producerLists(), cleanerBuffer);
        tick = new Tick(heap, listener, steps, storage, cleanerBuffer);
        configured(Settings.DEFAULTS);
    }

    /**
     * Applies a broker's settings. If a JVM has several brokers, the latest settings hold for all.
     */
    public synchronized void configure(Settings settings) {
        heap.planner().guard(settings);
        configured(settings);
    }

    /**
     * Switches the budget off, because the agent does not guard this broker's heap. It keeps the
     * settings, which it needs to load logs that an earlier run has packed. If another broker in
     * this JVM uses the budget, it does nothing.
     */
    public synchronized void standBy(Settings settings) {
        if (heap.brokers().isEmpty()) {
            heap.thread().stop();
            heap.planner().standBy(settings);
            configured(settings);
        }
    }

    private void configured(Settings settings) {
        long heapBytes = heap.jvm().heapBytes();
        long workingBytes = heap.jvm().workingBytes();
        Limits loadLimits = Policy.limitsForLoads(settings, heapBytes, workingBytes);
        long stockBytes = Policy.stockLimit(settings, heapBytes, workingBytes);
        long reservedBytes = settings.kafka().cleanerBytes() + workingBytes;
        heap.shares().configure(loadLimits);
        heap.stockLimit().configure(stockBytes, new StockHeap(heapBytes, reservedBytes, loadLimits));
        heap.thread().wake();
    }

    /** Starts the {@link BackgroundThread}, unless it runs. */
    public synchronized void startThread() {
        heap.thread().start(() -> ForcedPacking.shorten(tick(), heap.planner().policy()));
    }

    /**
     * Runs one pass of the background thread, and returns the milliseconds until the next is due.
     */
    public long tick() {
        return tick.run();
    }

    /** Notes that a broker starts, whose producer state counts against the budget. */
    public synchronized void join(HeapAdapter broker) {
        heap.brokers().add(broker);
        heap.planner().setStarting(heap.brokers().isStarting());
        steps.sensors().watch(broker.sensors());
    }

    /** Notes that a broker shuts down. With the last one, the keeper {@linkplain #stop stops}. */
    public synchronized void leave(HeapAdapter broker) {
        // The latest tick may be seconds ago.
        storage.dependence().update();
        heap.brokers().remove(broker);
        steps.sensors().unwatch(broker.sensors());
        if (heap.brokers().isEmpty()) {
            stop();
        }
    }

    /**
     * Stops the background thread. Kafka can still write its last producer snapshots afterwards,
     * including their packed entries.
     */
    public synchronized void stop() {
        storage.snapshots().stop();
        heap.thread().stop();
    }

    /**
     * Notes that a broker without a guard shuts down. It may have loaded packed entries, so its
     * last snapshots need the same care as those of a guarded broker.
     */
    public synchronized void stopUnguarded() {
        if (heap.brokers().isEmpty()) {
            storage.snapshots().stop();
        }
    }

    public LogEvents events() {
        return events;
    }

    public HeapSteps steps() {
        return steps;
    }

    public Storage storage() {
        return storage;
    }

    public SnapshotLoads loads() {
        return loads;
    }

    public CleanerBuffer cleanerBuffer() {
        return cleanerBuffer;
    }

    public Listings listings() {
        return listings;
    }
}
