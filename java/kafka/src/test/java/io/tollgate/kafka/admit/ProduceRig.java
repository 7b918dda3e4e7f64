package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.broker.Batch;
import java.util.List;

/** Sends produce requests of alice to the guard. */
abstract class ProduceRig extends GuardRig<FakePartitions> {
    ProduceRig() {
        super(new FakePartitions());
    }

    static Request request(Batch... batches) {
        return new Request("alice", List.of(batches));
    }

    static Batch batch(int partition, long producerId, int sequence) {
        return new Batch("t", partition, producerId, sequence, 1);
    }

    /** Whether the guard lets the request pass. If so, it is appended to the partitions. */
    boolean passes(Request request) {
        if (guard.interceptProduce(request)) {
            return false;
        }
        broker.append(request);
        return true;
    }
}
