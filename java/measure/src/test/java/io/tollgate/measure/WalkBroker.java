package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Path;

/** One of the three brokers that {@link Walks} compares. */
record WalkBroker(Place place, Probed probed) implements AutoCloseable {
    /** Where a broker keeps its producer state. */
    enum Place {
        STOCK(Probed.STOCK_HEAP_MB),
        /** With this heap, the stock limit is about 800,000 entries. */
        HEAP(256),
        /** With this heap, the stock limit is about 300,000 entries. */
        DISK(128);

        final int heapMb;

        Place(int heapMb) {
            this.heapMb = heapMb;
        }
    }

    /** The bytes of entries that a guarded broker leaves unpacked. */
    private static final int UNPACKED_BYTES = 4 << 20;

    /** The fraction of the state that must be packed. */
    private static final double MIN_PACKED = 0.95;

    static WalkBroker start(Place place, Path directory) throws IOException, InterruptedException {
        BrokerBuilder builder = BrokerProcess.builder("walks")
                .heapMb(place.heapMb)
                .jvmArgument("-Xms" + place.heapMb + "m")
                .jvmArgument("-XX:+AlwaysPreTouch")
                // The measurement runs the cleaner itself.
                .property("log.cleaner.backoff.ms", "3600000");
        if (place != Place.STOCK) {
            builder.agent(BuildTree.agentJar()).jvmArgument("-Dtollgate.test.unpacked.bytes=" + UNPACKED_BYTES);
        }
        return new WalkBroker(place, new Probed(builder, directory));
    }

    BrokerProcess process() {
        return probed.broker();
    }

    /**
     * Waits until a guarded broker has packed nearly all entries.
     *
     * @param minStored the fraction of them that the broker of {@link Place#DISK} must have there
     */
    void awaitEntriesInPlace(double minStored) throws Exception {
        if (place == Place.STOCK) {
            return;
        }
        long entries = process().producerIdCount();
        Eventually.assertAtLeast(MIN_PACKED * entries, () -> Guarded.total(process(), "PackedEntries"));
        if (place == Place.DISK) {
            Eventually.assertAtLeast(minStored * entries, () -> Guarded.total(process(), "StoredEntries"));
        } else {
            assertEquals(0, Guarded.total(process(), "StoredEntries"));
        }
    }

    /** Waits until a guarded broker has packed nearly all of so many transactional IDs. */
    void awaitIdsInPlace(int ids) throws Exception {
        if (place != Place.STOCK) {
            Eventually.assertAtLeast(MIN_PACKED * ids, () -> Guarded.total(process(), "PackedTransactionalIds"));
        }
    }

    @Override
    public void close() throws IOException {
        probed.close();
    }
}
