package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Brings new transactional IDs to all coordinators. Unlike Kafka's Java client, it is told the
 * throttle time, so it can tell a refusal from Kafka's own error with the same code.
 */
final class NewIds {
    /** For each call. The real producers have lower numbers. */
    private static final int NUMBERS = 20_000;

    private final BrokerCluster cluster;
    private final Admin admin;
    private final String user;
    private final IntFunction<String> names;
    private int firstNumber;

    NewIds(BrokerCluster cluster, Admin admin, String user, IntFunction<String> names) {
        this.cluster = cluster;
        this.admin = admin;
        this.user = user;
        this.names = names;
    }

    /** @return how many each coordinator took */
    List<Integer> addUntilRefused() throws Exception {
        return add(Integer.MAX_VALUE);
    }

    void assertEachCoordinatorTakesOne() throws Exception {
        for (int passed : add(1)) {
            assertEquals(1, passed, "a coordinator has refused " + user);
        }
    }

    private List<Integer> add(int most) throws Exception {
        List<Integer> leaders = cluster.partitions(admin, Topic.TRANSACTION_STATE_TOPIC_NAME).stream()
                .map(partition -> partition.leader().id())
                .toList();
        firstNumber += NUMBERS;
        List<Callable<Integer>> clients = new ArrayList<>();
        leaders.stream().distinct().sorted().forEach(id -> clients.add(() -> addTo(id, leaders, most)));
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Integer> passed = new ArrayList<>();
            for (Future<Integer> client : threads.invokeAll(clients)) {
                passed.add(client.get());
            }
            return passed;
        } finally {
            threads.shutdownNow();
        }
    }

    private int addTo(int id, List<Integer> leaders, int most) throws IOException, InterruptedException {
        int passed = 0;
        try (RawProducer connection = new RawProducer(cluster.node(id), user, Writer.LONG_PATIENCE_MS)) {
            for (int number = firstNumber; number < firstNumber + NUMBERS; number++) {
                String name = names.apply(number);
                if (leaders.get(Utils.abs(name.hashCode()) % leaders.size()) != id) {
                    continue;
                }
                InitProducerIdResponseData response = TransactionalIds.ask(connection, name);
                if (response.errorCode() == Errors.NONE.code()) {
                    passed++;
                } else {
                    // The coordinator may be loading, or waiting for a block of producer IDs.
                    Thread.sleep(20);
                }
                if (response.throttleTimeMs() > 0 || passed == most) {
                    return passed;
                }
            }
        }
        throw new AssertionError("broker " + id + " took " + passed + " IDs of " + user + ", and refused none");
    }
}
