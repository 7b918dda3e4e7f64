package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Relay;
import io.tollgate.it.client.RogueProducers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Many applications share one user, and one of them creates producers in a loop. */
@Release
class SharedUserIT {
    /** New producer IDs per hour. The neighbours need most of them. */
    private static final int RATE = Size.of(40, 100);

    private static final int NEIGHBOURS = RATE * 4 / 5;
    private static final String ROGUE = "127.0.0.2";

    private static String addressOf(String clientId) {
        return clientId.startsWith("neighbour-")
                ? "127.0.1." + (1 + Integer.parseInt(clientId.substring(10)))
                : clientId.startsWith("producer-") ? ROGUE : "127.0.0.1";
    }

    /** @return milliseconds until a new producer's first message was acknowledged */
    private static long start(BrokerProcess broker, int number) throws Exception {
        Properties settings = broker.clientSettings("");
        settings.put("client.id", "neighbour-" + number);
        long started = System.nanoTime();
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>("shared", new byte[100])).get();
            return Duration.ofNanos(System.nanoTime() - started).toMillis();
        }
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void a_producer_loop_blocks_no_other_application_and_the_log_names_it(KafkaVersion version) throws Exception {
        try (Relay relay = new Relay(SharedUserIT::addressOf);
                BrokerProcess broker =
                        relay.start(version.guarded("shared").property(Guarded.RATE, Integer.toString(RATE)))) {
            broker.createTopic("shared", 1);
            ScheduledExecutorService starts = Executors.newScheduledThreadPool(NEIGHBOURS);
            try (RogueProducers rogue = new RogueProducers(broker, "", "shared", 10)) {
                while (Guarded.total(broker, "Throttled") < 10) {
                    Thread.sleep(100);
                }
                List<Future<Long>> neighbours = new ArrayList<>();
                for (int i = 0; i < NEIGHBOURS; i++) {
                    int number = i;
                    neighbours.add(starts.schedule(() -> start(broker, number), i * 300L, TimeUnit.MILLISECONDS));
                }
                long longestMs = 0;
                for (Future<Long> neighbour : neighbours) {
                    longestMs = Math.max(longestMs, neighbour.get());
                }
                System.out.println(version + ": the longest wait of a neighbour was " + longestMs + " ms; rogue: "
                        + rogue.totals());
                assertTrue(longestMs <= 15_000, longestMs + " ms");
            } finally {
                starts.shutdownNow();
            }
            String line = Guarded.throttles(broker).get(0);
            assertTrue(
                    line.matches(".* It tried \\d+ new producer IDs in \\d+ min: (about )?100 % from " + ROGUE
                            + " client.id \"producer-\\{number}\" \\(apache-kafka-java [\\d.]+\\)"
                            + " such as \"producer-\\d+\"\\. .*"),
                    line);
            String clients = (String) broker.attribute(Guarded.TOTALS + ",user=ANONYMOUS", "Clients");
            assertTrue(clients.contains(" % from " + ROGUE + " client.id \"producer-{number}\" "), clients);
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }
}
