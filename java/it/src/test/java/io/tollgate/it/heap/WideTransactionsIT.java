package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.TransactionalIds;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A client gets its transactional IDs before the heap fills. Its producers are known by the time
 * that they fill the heap.
 */
@Ci
class WideTransactionsIT {
    private static final int WIDE = 100;
    private static final int MIN_BYTES_OF_ID = 400;

    private interface Step {
        Errors take(Transactional producer) throws Exception;
    }

    private static BrokerProcess start(KafkaVersion version, int partitions) throws Exception {
        BrokerProcess broker = version.guarded("wide")
                .property(Heap.SHARE, "0.002")
                .property(Guarded.MAX_THROTTLE, "5")
                .start();
        broker.createTopic(FLOODED, partitions);
        return broker;
    }

    private static List<Transactional> producers(BatchSender client, int count, int partitions) throws Exception {
        List<Transactional> producers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            producers.add(Transactional.start(client, "job-" + i, partitions));
        }
        return producers;
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void partitions_at_the_coordinator_are_bounded(KafkaVersion version) throws Exception {
        try (BrokerProcess broker = start(version, WIDE)) {
            Heap heap = new Heap(broker);
            try (BatchSender flood = heap.connect(2)) {
                List<Transactional> producers = producers(flood, 400, WIDE);
                Transactional refused = assertBounded(heap, producers, Transactional::add);
                assertEquals(Errors.CONCURRENT_TRANSACTIONS, refused.add());
                // Kafka's own answer to this would be fatal to librdkafka.
                refused.abort();

                for (Transactional producer : producers.subList(0, producers.indexOf(refused))) {
                    producer.commit();
                }
                Eventually.assertEquals(Errors.NONE, refused::add);
                // Up to Kafka 4.0, each ID would keep a table of a kilobyte.
                Eventually.assertAtMost(
                        149_999, () -> Histogram.of(broker).of("[Lscala.collection.mutable.HashSet$Node;"));
                producers.get(0).open();
                producers.get(0).commit();
            }
        }
    }

    @Test
    void verifications_are_bounded_and_their_client_gets_few_new_ids() throws Exception {
        try (BrokerProcess broker = start(KafkaVersion.ends().get(0), WIDE)) {
            Heap heap = new Heap(broker);
            try (BatchSender flood = heap.connect(2)) {
                assertBounded(heap, producers(flood, 300, WIDE), producer -> {
                    Errors error = producer.send().error();
                    return error == Errors.INVALID_TXN_STATE ? Errors.NONE : error;
                });
                // Small requests may use up the pool for transactional producers, a tenth of a
                // budget.
                long maxIds = heap.get("HeapBudgetBytes") / 10 / MIN_BYTES_OF_ID;
                short error = Errors.NONE.code();
                for (int i = 0; i <= maxIds && error == Errors.NONE.code(); i++) {
                    error = TransactionalIds.ask(
                                    flood.connection(), TransactionalIds.incompressible("", i, MIN_BYTES_OF_ID))
                            .errorCode();
                }
                assertEquals(Errors.COORDINATOR_LOAD_IN_PROGRESS.code(), error);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void open_transactions_are_bounded_and_can_be_finished(KafkaVersion version) throws Exception {
        try (BrokerProcess broker = start(version, PARTITIONS)) {
            Heap heap = new Heap(broker);
            try (BatchSender flood = heap.connect(2)) {
                List<Transactional> producers = producers(flood, 250, PARTITIONS);
                for (Transactional producer : producers) {
                    producer.begin();
                }
                assertBounded(heap, producers, producer -> producer.send().error());
                assertEquals(Errors.NONE, producers.get(0).send().error());
                producers.get(0).commit();
            }
        }
    }

    /**
     * Lets each producer take the step. Together they would need more than three budgets.
     *
     * @return the first that was refused
     */
    private static Transactional assertBounded(Heap heap, List<Transactional> producers, Step step) throws Exception {
        Transactional refused = null;
        try (BatchSender other = heap.connect(3)) {
            Transactional neighbour = Transactional.start(other, "neighbour");
            for (Transactional producer : producers) {
                if (step.take(producer) != Errors.NONE && refused == null) {
                    refused = producer;
                }
            }
            assertNotNull(refused);
            double budgets = (double) heap.get("HeapUsedBytes") / heap.get("HeapBudgetBytes");
            assertTrue(budgets > 2 && budgets < Heap.CEILING, budgets + " budgets");
            heap.assertLine("Tollgate refuses new producers: ", "127.0.0.2");

            long refusals = heap.get("HeapRefusals");
            for (int i = 0; i < 50; i++) {
                neighbour.open();
                neighbour.commit();
            }
            assertEquals(refusals, heap.get("HeapRefusals"));
        }
        assertEquals(0, heap.get("Forgotten"));
        assertEquals(0, heap.get("Faults"));
        return refused;
    }
}
