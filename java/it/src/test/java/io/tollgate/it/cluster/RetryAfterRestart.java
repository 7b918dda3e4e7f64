package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A producer loses its answers, and sends its batches again to a broker that has restarted. Kafka's
 * snapshot has only the last batch of each producer, so Kafka refuses an earlier one as out of
 * order. A KafkaProducer then sends all of them again in a new epoch, and they are stored twice.
 *
 * <p>The agent must do no worse. {@link ExactlyOnce} avoids this case, because a stock broker fails
 * it, too.
 */
@Release
class RetryAfterRestart {
    private static final String TOPIC = "orders";
    private static final int PATIENCE_MS = 300_000;

    private final Progress progress = new Progress();
    private final FaultyNetwork network = new FaultyNetwork();
    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private final List<Future<RecordMetadata>> answers = new ArrayList<>();

    @AfterEach
    void end() throws Exception {
        producers.forEach(producer -> producer.close(Duration.ZERO));
        network.close();
    }

    @Test
    void a_stock_broker_recognises_one_batch_but_not_two() throws Exception {
        assertOnlyOneBatchIsRecognised("without the agent", BrokerProcess.builder("retry-stock"));
    }

    @Test
    void a_guarded_broker_does_the_same() throws Exception {
        assertOnlyOneBatchIsRecognised("with the agent", Guarded.broker("retry-guarded"));
    }

    private void assertOnlyOneBatchIsRecognised(String kind, BrokerBuilder builder) throws Exception {
        try (BrokerProcess broker =
                network.relayed(1, builder).kafka(BrokerCluster.VERSION).build()) {
            network.connect(1, broker);
            broker.start();
            broker.createTopic(TOPIC, 1);
            sendWithoutAnswer(broker, "a");
            sendWithoutAnswer(broker, "b", "c");

            broker.stop();
            network.breakConnections();
            broker.start();
            for (Future<RecordMetadata> answer : answers) {
                answer.get();
            }

            List<String> log = Log.read(broker, TOPIC, 1);
            progress.tell("%s, Kafka %s has stored %s", kind, BrokerCluster.VERSION, log);
            assertEquals(List.of("a", "b", "c", "b", "c"), log);
        }
    }

    /** A new producer sends a batch for each value. Returns when the log has them. */
    private void sendWithoutAnswer(BrokerProcess broker, String... values) throws Exception {
        String clientId = "producer-" + producers.size();
        Map<String, String> settings = Map.of(
                "client.id", clientId,
                "request.timeout.ms", Integer.toString(PATIENCE_MS),
                "delivery.timeout.ms", Integer.toString(2 * PATIENCE_MS));
        KafkaProducer<String, String> producer = new KafkaProducer<>(Producers.settings(broker, "", settings));
        producers.add(producer);
        network.loseNextAnswer(clientId, PATIENCE_MS);
        for (String value : values) {
            answers.add(producer.send(new ProducerRecord<>(TOPIC, value)));
            // Otherwise the next value may join the same batch.
            BrokerCluster.await(
                    value + " to be stored", () -> Log.read(broker, TOPIC, 1).contains(value));
        }
    }
}
