package io.tollgate.kafka.admit;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.broker.Client;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What the guard needs to know of a produce request whose producer is not simply known. It is read
 * once.
 *
 * @param request Kafka's own object
 * @param version of the request's format
 * @param writes without those that Kafka will deny, so that they cost and earn nothing
 */
record Produce(Object request, String user, Client client, int version, boolean isTransactional, List<Write> writes) {
    /** A batch with a producer ID, and what its partition knows of that ID. */
    record Write(Batch batch, String topic, Presence presence) {}

    /** Takes the lock of each log that the request writes to. */
    static Produce read(BrokerAdapter broker, Object request) {
        boolean isTransactional = broker.isTransactional(request);
        boolean isDenied = isTransactional && !broker.mayUseTransactionalId(request);
        List<Write> writes = isDenied ? List.of() : permittedWrites(broker, request);
        Client client = broker.client(request).writingTo(writes.isEmpty() ? null : writes.get(0).topic);
        return new Produce(
                request,
                broker.user(request),
                isTransactional ? client.asTransactional() : client,
                broker.version(request),
                isTransactional,
                writes);
    }

    private static List<Write> permittedWrites(BrokerAdapter broker, Object request) {
        List<Batch> batches = broker.batches(request);
        List<Write> writes = new ArrayList<>(batches.size());
        Map<String, Boolean> permitted = new HashMap<>();
        for (Batch batch : batches) {
            String topic = broker.topic(batch);
            if (topic != null && permitted.computeIfAbsent(topic, name -> broker.mayWrite(request, name))) {
                writes.add(new Write(batch, topic, broker.presence(batch)));
            }
        }
        return writes;
    }

    /** Returns the batches whose partitions know their producer ID in one of these ways. */
    List<Batch> batches(Presence one, Presence... others) {
        Set<Presence> wanted = EnumSet.of(one, others);
        List<Batch> batches = new ArrayList<>(writes.size());
        for (Write write : writes) {
            if (wanted.contains(write.presence)) {
                batches.add(write.batch);
            }
        }
        return batches;
    }

    /** The writes of each producer ID, in the order of the request. */
    Collection<List<Write>> byProducer() {
        Map<Long, List<Write>> byId = new LinkedHashMap<>();
        for (Write write : writes) {
            byId.computeIfAbsent(write.batch.producerId(), id -> new ArrayList<>())
                    .add(write);
        }
        return byId.values();
    }
}
