package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Quota;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/**
 * Confluent's Java client 6.0 has the code of Kafka 2.6, which does not know error 89. It sends the
 * version "6.0.3-ccs".
 */
@Release
class ConfluentClientIT {
    private static final int MESSAGES = 24;

    /** Runs with the classes of the old client. */
    public static final class Program implements Function<String, Integer> {
        @Override
        public Integer apply(String bootstrap) {
            List<KafkaProducer<String, String>> producers = new ArrayList<>();
            List<Future<?>> sent = new ArrayList<>();
            java.util.Properties settings = new java.util.Properties();
            settings.put("bootstrap.servers", bootstrap);
            settings.put("enable.idempotence", "true");
            for (int i = 0; i < MESSAGES; i++) {
                KafkaProducer<String, String> producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                producers.add(producer);
                sent.add(producer.send(new ProducerRecord<>("confluent", "message")));
            }
            int delivered = 0;
            for (Future<?> message : sent) {
                try {
                    message.get();
                    delivered++;
                } catch (Exception lost) {
                    // Counted by the caller.
                }
            }
            producers.forEach(KafkaProducer::close);
            return delivered;
        }
    }

    @TempDir
    Path directory;

    @Test
    void it_loses_no_message_over_the_quota() throws Exception {
        Files.createDirectory(directory.resolve("kafka"));
        Files.writeString(directory.resolve("kafka/kafka-version.properties"), "version=6.0.3-ccs\ncommitId=any\n");
        URL[] classes = {directory.toUri().toURL(), BuildTree.itTarget().resolve("kafka-clients-2.6.3.jar").toUri().toURL(),
            Logger.class.getProtectionDomain().getCodeSource().getLocation(),
            ConfluentClientIT.class.getProtectionDomain().getCodeSource().getLocation()};
        Quota quota = new Quota(3, 2);
        try (BrokerProcess broker = quota.on(Guarded.broker("confluent")).property(Guarded.MAX_THROTTLE, "1000").start();
                URLClassLoader old = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
            broker.createTopic("confluent", 1);
            @SuppressWarnings("unchecked")
            Function<String, Integer> program =
                    (Function<String, Integer>) old.loadClass(Program.class.getName()).getConstructor().newInstance();
            assertEquals(MESSAGES, program.apply("127.0.0.1:" + broker.port()));
            assertTrue(Guarded.total(broker, "Throttled") > 0);
            assertTrue(Guarded.throttles(broker).get(0).contains("(apache-kafka-java 6.0.3-ccs)"), Guarded.throttles(broker).toString());
        }
    }
}
