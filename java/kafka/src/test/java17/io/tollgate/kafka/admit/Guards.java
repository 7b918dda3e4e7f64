package io.tollgate.kafka.admit;

import io.tollgate.Tollgate;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.wiring.HeapBudget;

public final class Guards {
    private Guards() {}

    /** As in a Kafka that the heap's budget does not fit. */
    public static Guard withoutBudget(BrokerAdapter broker, Tollgate engine, Settings settings) {
        Jvm jvm = Jvm.real();
        Parts parts = new Parts();
        OldProducers old = new OldProducers(parts, jvm.heapBytes(), jvm::nowMs);
        return new Guard(
                broker, engine, settings, new LiveQuotas(), old, new HeapBudget(jvm, parts, old, () -> true), null);
    }
}
