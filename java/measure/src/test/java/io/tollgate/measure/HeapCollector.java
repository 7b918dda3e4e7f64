package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a flood causes no full garbage collection in a broker that packs. */
class HeapCollector {
    private static final int HEAP_MB = 2_048;
    /** Room for 240,000 unpacked entries. */
    private static final String SHARE = "0.05";
    /** Packing begins within these, so the compiler has seen all code afterwards. */
    private static final int WARM_UP = 1_000_000;

    private static final int PRODUCERS = 600_000;

    @Test
    void a_flood_needs_no_full_collection(@TempDir Path directory) throws Exception {
        GcLog log = new GcLog(directory.resolve("gc.log"));
        BrokerBuilder builder = Guarded.broker("collector").property("producer.id.quota.heap.share", SHARE);
        try (BrokerProcess broker = start(builder, log);
                DayFlood flood = new DayFlood(broker, WARM_UP + PRODUCERS)) {
            flood.send(WARM_UP);
            log.skipToNow();
            flood.send(PRODUCERS);
            assertEquals(WARM_UP + PRODUCERS, broker.producerIdCount());
            assertEquals(0, log.fullCollections(), "full collections");
            assertTrue(Guarded.total(broker, "PackedEntries") > 0);
            Probed.assertNothingLost(broker);
        }
    }

    private static BrokerProcess start(BrokerBuilder builder, GcLog log) throws Exception {
        // Kafka's start script, too, gives the JVM its whole heap at once.
        return builder.asInProduction()
                .heapMb(HEAP_MB)
                .jvmArgument("-Xms" + HEAP_MB + "m")
                .jvmArgument(log.option())
                .start();
    }
}
