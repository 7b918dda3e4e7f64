package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import java.util.List;
import java.util.Locale;

/** Assertions about a broker that packs its producer state. */
final class Packing {
    /** A JVM argument that leaves no room for unpacked entries, whatever the budget. */
    static final String ALL = "-Dtollgate.test.unpacked.bytes=0";

    /** With {@link #ALL}, this one moves each packed entry to disk. */
    static final String ALL_TO_DISK = "-Dtollgate.test.store=true";

    static final String LOST = "Tollgate has lost packed producers of";

    private Packing() {}

    /** Waits until nine of ten entries are packed. */
    static void awaitMostPacked(BrokerProcess broker) throws Exception {
        BrokerCluster.await(
                "most entries to be packed",
                () -> Guarded.total(broker, "PackedEntries") > 0.9 * broker.producerIdCount());
    }

    /** Asserts that the broker has lost nothing and refused nobody since its start. */
    static void assertNothingLost(BrokerProcess broker) throws Exception {
        for (String counter : List.of("Forgotten", "HeapRefusals", "HeapStep", "Faults")) {
            assertEquals(0, Guarded.total(broker, counter), counter);
        }
        assertFalse(broker.log().contains(LOST), LOST);
    }

    static String describe(BrokerProcess broker) throws Exception {
        return String.format(
                Locale.ROOT,
                "%,d of %,d entries packed into %,d bytes of heap, %,d on disk, %,d unpacked",
                Guarded.total(broker, "PackedEntries"),
                broker.producerIdCount(),
                Guarded.total(broker, "PackedBytes"),
                Guarded.total(broker, "StoredEntries"),
                Guarded.total(broker, "Unpacked"));
    }
}
