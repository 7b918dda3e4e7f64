package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

@Ci
class FewRetriesIT {
    private static final int PRODUCERS = 10;

    @Test
    void producers_with_three_retries_that_start_together_all_deliver() throws Exception {
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        // A token comes every two seconds, and none is saved up.
        try (BrokerProcess broker = Guarded.broker("few-retries")
                .property(Guarded.RATE, "1800")
                .property(Guarded.BURST, "0")
                .start()) {
            broker.createTopic("few", 1);
            Properties settings = Producers.settings(broker, "", Map.of("retries", "3"));
            for (int i = 0; i < PRODUCERS; i++) {
                producers.add(new KafkaProducer<>(settings));
                producers.get(i).partitionsFor("few");
            }
            List<Future<?>> sent = new ArrayList<>();
            for (int i = 0; i < PRODUCERS; i++) {
                sent.add(producers.get(i).send(new ProducerRecord<>("few", i + ":0")));
            }
            for (Future<?> one : sent) {
                one.get();
            }
            Log.assertExactlyOnceInOrder(Log.read(broker, "few", 1), PRODUCERS, 1);
            assertEquals(PRODUCERS, Guarded.total(broker, "Admitted"));
            assertTrue(Guarded.total(broker, "Throttled") >= PRODUCERS / 2, "they were not over the quota");
        } finally {
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }
}
