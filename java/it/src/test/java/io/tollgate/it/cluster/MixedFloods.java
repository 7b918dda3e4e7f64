package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.it.versions.OldTransaction;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Floods each broker of a cluster with all that producers can bring, until it is closed. Each flood
 * has a user of its own. It waits for no throttle time, but connects again.
 */
final class MixedFloods implements AutoCloseable {
    /** Each broker leads all partitions of one topic. */
    static final int PARTITIONS = 40;

    private static final int TIMEOUT_MS = 900_000;
    private static final short INIT_VERSION = 4;
    private static final int PATIENCE_MS = 120_000;
    private static final long MOST_REQUESTS = 10_000_000;
    /** Kafka gives these answers, too, but only while a leader changes. */
    private static final List<Errors> REFUSALS =
            List.of(Errors.REQUEST_TIMED_OUT, Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.CONCURRENT_TRANSACTIONS);

    enum Kind {
        ENTRIES(1, 5),
        NUMBERED_CLIENT_IDS(1, 50),
        TRANSACTIONAL_IDS(6, 5_000),
        WIDE_TRANSACTIONS(3, 5_000),
        VERIFICATIONS(3, 5_000);

        /** To each broker. A request that waits for other brokers needs several. */
        private final int connections;
        /** The same in a second, so that a quick flood leaves the processors to the others. */
        private final int requests;

        Kind(int connections, int requests) {
            this.connections = connections;
            this.requests = requests;
        }
    }

    private final Map<Kind, Flood> floods = new EnumMap<>(Kind.class);

    MixedFloods(BrokerCluster cluster) {
        for (Kind kind : Kind.values()) {
            List<Flood.Client> clients = IntStream.range(0, kind.connections * cluster.size())
                    .mapToObj(n -> client(kind, cluster, 1 + n % cluster.size()))
                    .toList();
            long firstNumber = (1L << 40) + kind.ordinal() * MOST_REQUESTS;
            floods.put(kind, new Flood(clients, firstNumber, kind.requests * cluster.size(), MOST_REQUESTS));
        }
    }

    private static Flood.Client client(Kind kind, BrokerCluster cluster, int id) {
        return new Flood.Client(
                List.of(() -> new RawProducer(cluster.node(id), kind.name(), PATIENCE_MS, "127.0.0.2")),
                (connection, number) -> send(kind, new BatchSender(connection), topicOf(id), number),
                error -> error != Errors.NONE && error != Errors.NOT_COORDINATOR);
    }

    static String topicOf(int leader) {
        return "flooded-" + leader;
    }

    long passed(Kind kind) {
        return floods.get(kind).answers(Errors.NONE);
    }

    long refused(Kind kind) {
        return REFUSALS.stream().mapToLong(floods.get(kind)::answers).sum();
    }

    /** The names are long only to make the floods quick. */
    private static Errors send(Kind kind, BatchSender client, String topic, long number) throws IOException {
        switch (kind) {
            case ENTRIES:
                return client.send(topic, PARTITIONS, number, 0).error();
            case NUMBERED_CLIENT_IDS:
                client.connection().setClientId("producer-" + number + "n".repeat(8_000));
                return client.send(topic, number, 0).error();
            case TRANSACTIONAL_IDS:
                return Errors.forCode(init(client, TransactionalIds.incompressible("", number, 32_000))
                        .errorCode());
            case WIDE_TRANSACTIONS:
                return openTransaction(client, topic, "wide-" + number);
            default:
                // No coordinator knows this producer.
                Errors error = client.sendTransactional("unknown-" + number, topic, PARTITIONS, number, (short) 0)
                        .error();
                return error == Errors.INVALID_PRODUCER_ID_MAPPING ? Errors.NONE : error;
        }
    }

    private static InitProducerIdResponseData init(BatchSender client, String id) throws IOException {
        return TransactionalIds.ask(client.connection(), id, INIT_VERSION, TIMEOUT_MS);
    }

    private static Errors openTransaction(BatchSender client, String topic, String id) throws IOException {
        InitProducerIdResponseData granted = init(client, id);
        Errors error = Errors.forCode(granted.errorCode());
        if (error == Errors.NONE) {
            error = new OldTransaction(client.connection(), id, granted.producerId(), granted.producerEpoch())
                    .add(topic, 0, PARTITIONS)
                    .error();
        }
        return error != Errors.NONE
                ? error
                : client.sendTransactional(id, topic, PARTITIONS, granted.producerId(), granted.producerEpoch())
                        .error();
    }

    @Override
    public String toString() {
        return floods.keySet().stream()
                .map(kind -> kind + ": " + passed(kind) + " passed, " + refused(kind) + " refused")
                .collect(Collectors.joining("; "));
    }

    @Override
    public void close() {
        floods.values().forEach(Flood::stop);
        floods.values().forEach(Flood::close);
    }
}
