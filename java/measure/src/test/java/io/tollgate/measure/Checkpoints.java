package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Coordination;
import io.tollgate.it.client.Coordination.Grant;
import io.tollgate.it.client.Coordination.Pending;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;

/**
 * A job whose subtasks each take a new transactional ID for each checkpoint, as Flink's sink does.
 */
final class Checkpoints implements AutoCloseable {
    static final int SUBTASKS = 100;
    static final IntFunction<String> FLINK_NAMES = n -> "orders-sink-" + n % SUBTASKS + "-" + n / SUBTASKS;
    static final IntFunction<String> UUIDS =
            n -> UUID.nameUUIDFromBytes(Integer.toString(n).getBytes(StandardCharsets.UTF_8))
                    .toString();

    private static final String TOPIC = "orders";
    private static final int TIMEOUT_MS = 900_000;
    /** A broker that is silent for so long has a full heap. */
    private static final int PATIENCE_MS = 30_000;
    /** The distance between two IDs of the sample. It is prime, so the sample has all subtasks. */
    private static final int SAMPLE_EVERY = 251;

    private interface Request {
        Pending<Grant> send(Coordination id, Grant as) throws IOException;
    }

    private final BrokerProcess broker;
    private final IntFunction<String> names;
    private final boolean writes;
    private final List<RawProducer> connections = new ArrayList<>();
    private final Map<String, Grant> sample = new HashMap<>();
    private int ids;

    /** Connects a job. Unless it {@code writes}, it only takes its IDs, as an idle sink does. */
    Checkpoints(BrokerProcess broker, IntFunction<String> names, boolean writes) throws Exception {
        this.broker = broker;
        this.names = names;
        this.writes = writes;
        broker.createTopic(TOPIC, 1);
        for (int subtask = 0; subtask < SUBTASKS; subtask++) {
            connections.add(new RawProducer(broker, "", PATIENCE_MS));
        }
        TransactionalIds.await(connections.get(0), "first");
        // Kafka would log each ID.
        ConfigEntry quiet = new ConfigEntry("kafka.coordinator.transaction.TransactionCoordinator", "WARN");
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1"),
                            List.of(new AlterConfigOp(quiet, AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
    }

    /** Returns the number of IDs that have passed. */
    int ids() {
        return ids;
    }

    /** Runs checkpoints until this number of IDs has passed. It throws if the broker dies. */
    void runUntil(int total) throws IOException {
        for (; ids < total; ids += SUBTASKS) {
            Grant[] grants = new Grant[SUBTASKS];
            forEachSubtask(grants, (id, none) -> id.init(TIMEOUT_MS));
            if (writes) {
                forEachSubtask(grants, (id, as) -> id.add(as, TOPIC));
                forEachSubtask(grants, (id, as) -> id.send(as, TOPIC));
                forEachSubtask(grants, (id, as) -> id.end(as, true, Coordination.OLD_END));
            }
            for (int subtask = 0; subtask < SUBTASKS; subtask++) {
                if ((ids + subtask) % SAMPLE_EVERY == 0) {
                    sample.put(names.apply(ids + subtask), grants[subtask]);
                }
            }
        }
    }

    private void forEachSubtask(Grant[] grants, Request request) throws IOException {
        List<Pending<Grant>> responses = new ArrayList<>();
        for (int subtask = 0; subtask < SUBTASKS; subtask++) {
            responses.add(request.send(idOf(subtask), grants[subtask]));
        }
        for (int subtask = 0; subtask < SUBTASKS; subtask++) {
            Grant grant = responses.get(subtask).await();
            // The coordinator may be loading, or waiting for a block of producer IDs.
            for (long endMs = System.currentTimeMillis() + PATIENCE_MS; grant.error() != Errors.NONE; ) {
                if (System.currentTimeMillis() > endMs) {
                    throw new IOException("the broker answers " + grant.error());
                }
                grant = request.send(idOf(subtask), grants[subtask]).await();
            }
            grants[subtask] = grant;
        }
    }

    private Coordination idOf(int subtask) {
        return new Coordination(connections.get(subtask), names.apply(ids + subtask));
    }

    /** Waits until the coordinator knows the sampled IDs, checks them, and returns their number. */
    int checkSample() throws Exception {
        try (RawProducer connection = new RawProducer(broker, "", PATIENCE_MS)) {
            for (Map.Entry<String, Grant> sampled : sample.entrySet()) {
                Coordination id = new Coordination(connection, sampled.getKey());
                Eventually.assertEquals(
                        writes ? "CompleteCommit" : "Empty", () -> id.describe().transactionState());
                var known = id.describe();
                assertEquals(sampled.getValue(), new Grant(Errors.NONE, known.producerId(), known.producerEpoch()));
            }
        }
        return sample.size();
    }

    @Override
    public void close() {
        connections.forEach(RawProducer::close);
    }
}
