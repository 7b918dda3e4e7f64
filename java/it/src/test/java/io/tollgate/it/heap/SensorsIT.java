package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Producers that number their client IDs, on a broker that has a quota for one other client ID. The
 * sensors of about 40 clients fill their share.
 */
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
@Ci
class SensorsIT {
    private static final String SLOW = "slow";
    private static final int WINDOW_S = 3;
    private static final int PRODUCERS = 60;

    private static BrokerProcess broker;
    private static Heap heap;
    private static long nextId = 1_000_000;

    SensorsIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        broker = version.guarded("sensors")
                .property(Heap.SHARE, "0.001")
                .property(Guarded.MAX_THROTTLE, "5")
                .property("quota.window.num", Integer.toString(WINDOW_S))
                .start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, 1);
        heap.setClientQuota(ClientQuotaEntity.CLIENT_ID, SLOW, "producer_byte_rate", 1_000);
        try (BatchSender client = heap.connect(2)) {
            Eventually.assertAbove(
                    0, () -> client.send(FLOODED, nextId++, 0).passed() ? heap.get("ClientSensorBytes") : -1);
        }
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    @AfterEach
    void nothing_failed() throws Exception {
        assertEquals(0, heap.get("Faults"));
        assertEquals(0, heap.get("PartsOff"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void the_sensors_of_real_producers_go_when_they_are_idle(boolean closes) throws Exception {
        long expired = heap.get("ExpiredClientSensors");
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        try {
            for (int i = 0; i < PRODUCERS; i++) {
                Properties settings = Producers.settings(broker, "", Map.of());
                settings.remove("client.id");
                KafkaProducer<String, String> producer = new KafkaProducer<>(settings);
                producers.add(producer);
                producer.send(new ProducerRecord<>(FLOODED, "once")).get();
                if (closes) {
                    producer.close();
                }
            }
            awaitShare();
            // The bytes fall with each sensor, and the count follows at the end of the round.
            Eventually.assertAbove(expired, () -> heap.get("ExpiredClientSensors"));
            assertTrue(clientsWithSensors().size() < PRODUCERS, clientsWithSensors()::toString);
            heap.assertLine("Tollgate expires idle sensors of client quotas: ", "WARN", "client.id");
            if (!closes) {
                for (KafkaProducer<String, String> producer : producers) {
                    producer.send(new ProducerRecord<>(FLOODED, "again")).get();
                }
            }
        } finally {
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    @Test
    void a_fast_flood_is_refused_without_new_sensors_and_a_throttled_client_stays_so() throws Exception {
        // The sensors of about 160 clients then reach the refusal threshold.
        heap.set(Heap.SHARE, 0.0005);
        try (BatchSender flood = heap.connect(3);
                BatchSender neighbour = heap.connect(4)) {
            long expired = heap.get("ExpiredClientSensors");
            long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
            long refused = 0;
            int timelyChecks = 0;
            assertTrue(throttleOfSlowClient(20_000) > 0);
            while (refused < 200 || timelyChecks < 3 || heap.get("ExpiredClientSensors") < expired + 100) {
                assertTrue(
                        System.nanoTime() < deadline,
                        refused + " were refused, " + timelyChecks + " checks came in time");
                // Only what it has sent before can throttle so small a request.
                long sentNs = System.nanoTime();
                assertTrue(throttleOfSlowClient(20_000) > 0);
                refused += floodWithNewClientIds(flood, 40);
                int throttleMs = throttleOfSlowClient(1);
                // After its window, Kafka itself no longer throttles it.
                if (System.nanoTime() - sentNs <= (WINDOW_S - 1) * 1_000_000_000L) {
                    assertTrue(throttleMs > 0, "its sensor has gone");
                    timelyChecks++;
                }
                assertTrue(heap.get("ClientSensorBytes") < Heap.CEILING * heap.get("HeapBudgetBytes"));
            }
            heap.assertLine("Tollgate refuses new producers: ", "sensors of client quotas", "127.0.0.3");
            neighbour.connection().setClientId("neighbour");
            assertEquals(Errors.NONE, neighbour.send(FLOODED, nextId++, 0).error());
        } finally {
            heap.set(Heap.SHARE, null);
        }
        awaitShare();
    }

    /** @return how many were refused */
    private static int floodWithNewClientIds(BatchSender flood, int producers) throws Exception {
        List<String> refused = new ArrayList<>();
        for (int i = 0; i < producers; i++) {
            String clientId = "producer-of-the-flood-" + nextId;
            flood.connection().setClientId(clientId);
            if (!flood.send(FLOODED, nextId++, 0).passed()) {
                refused.add(clientId);
            }
        }
        assertEquals(
                List.of(),
                clientsWithSensors().stream().filter(refused::contains).toList());
        return refused.size();
    }

    /** On a new connection, which Kafka has not muted. */
    private static int throttleOfSlowClient(int bytes) throws Exception {
        try (RawProducer slow = new RawProducer(broker, "", 20_000)) {
            slow.setClientId(SLOW);
            return slow.send(FLOODED, 0, 1, -1, (short) 0, 0, (short) 1, new byte[bytes])
                    .throttleMs();
        }
    }

    private static void awaitShare() throws Exception {
        Eventually.assertAtMost(heap.get("HeapBudgetBytes") / 4.0, () -> heap.get("ClientSensorBytes"));
    }

    private static List<String> clientsWithSensors() {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.keys("kafka.server:type=Produce,*", "client-id");
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
