package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import io.tollgate.measure.Day.Ids;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/**
 * Measures a broker's processor time for each producer of a flood that it packs. A stock broker and
 * a guarded one take the same flood in short turns, so a busy machine slows both alike.
 */
class HeapFloodCost {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-cost TEST=HeapFloodCost");
    private static final int HEAP_MB = 1_024;
    private static final int TURNS = 30;
    private static final int PARTITIONS = 20;

    private static final String TOPIC = "clients";
    private static final short INIT_VERSION = 4;
    private static final short METADATA_VERSION = 9;
    private static final int PATIENCE_MS = 60_000;
    /** README's claim. Runs on one machine give up to 1.3, so this leaves a margin for noise. */
    private static final double LARGEST_RATIO = 1.5;

    private interface Flood {
        void send(long producers) throws IOException;
    }

    /** @param producers as many warm the compiler up, and packing begins early within those */
    private record Shape(String name, String share, int producers) {}

    @Test
    void each_flood_is_packed() throws Exception {
        Shape clients = new Shape("each producer connects, and asks for its ID", "0.005", 30_000);
        Shape wide = new Shape("20 new producers in each request of one connection", "0.05", 600_000);
        Shape cluster = new Shape("the same, with IDs from three brokers", wide.share, wide.producers);
        List<String> head = List.of("CPU time for a producer, µs", "stock", "guarded", "ratio");
        PART.writeTable(List.of(
                head,
                ofClients(clients),
                ofOneConnection(wide, Ids.ASCENDING),
                ofOneConnection(cluster, Ids.OF_CLUSTER)));
    }

    private static List<String> ofClients(Shape shape) throws Exception {
        try (BrokerProcess stock = start(BrokerProcess.builder("clients-stock"), shape);
                BrokerProcess guarded = start(Guarded.broker("clients-guarded"), shape)) {
            return measure(shape, stock, clientsOf(stock), guarded, clientsOf(guarded));
        }
    }

    private static List<String> ofOneConnection(Shape shape, Ids ids) throws Exception {
        Day day = Day.endingNow("flooded", PARTITIONS, ids, 2L * shape.producers);
        try (BrokerProcess stock = start(BrokerProcess.builder("wide-stock"), shape);
                BrokerProcess guarded = start(Guarded.broker("wide-guarded"), shape);
                DayFlood ofStock = new DayFlood(stock, day);
                DayFlood ofGuarded = new DayFlood(guarded, day)) {
            return measure(shape, stock, ofStock::send, guarded, ofGuarded::send);
        }
    }

    /** A fixed young generation gives each broker a collection for the same amount of garbage. */
    private static BrokerProcess start(BrokerBuilder builder, Shape shape) throws Exception {
        return builder.asInProduction()
                .heapMb(HEAP_MB)
                .jvmArgument("-Xms" + HEAP_MB + "m")
                .jvmArgument("-Xmn256m")
                .jvmArgument("-XX:+AlwaysPreTouch")
                .property("producer.id.quota.heap.share", shape.share)
                .start();
    }

    private static Flood clientsOf(BrokerProcess broker) throws Exception {
        broker.createTopic(TOPIC, 1);
        long[] started = {0};
        return producers -> {
            for (long n = 0; n < producers; n++) {
                runClient(broker, "producer-" + ++started[0]);
            }
        };
    }

    /** The requests of a KafkaProducer that sends one record. */
    private static void runClient(BrokerProcess broker, String clientId) throws IOException {
        try (RawProducer client = new RawProducer(broker, null, PATIENCE_MS)) {
            client.setClientId(clientId);
            client.introduce("apache-kafka-java", "4.4.0");
            MetadataRequestData metadata =
                    new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(TOPIC)));
            client.call(ApiKeys.METADATA, METADATA_VERSION, metadata);
            assertEquals(
                    Errors.NONE, client.send(TOPIC, 1, newProducerId(client)).error());
        }
    }

    /** A broker that waits for its next block of IDs lets the client ask again. */
    private static long newProducerId(RawProducer client) throws IOException {
        InitProducerIdRequestData request = new InitProducerIdRequestData().setTransactionalId(null);
        long endMs = System.currentTimeMillis() + PATIENCE_MS;
        while (true) {
            ByteBuffer body = client.call(ApiKeys.INIT_PRODUCER_ID, INIT_VERSION, request);
            var response = new InitProducerIdResponseData(new ByteBufferAccessor(body), INIT_VERSION);
            if (response.errorCode() == Errors.NONE.code()) {
                return response.producerId();
            }
            assertTrue(System.currentTimeMillis() < endMs, Errors.forCode(response.errorCode())::name);
            LockSupport.parkNanos(50_000_000);
        }
    }

    private static List<String> measure(
            Shape shape, BrokerProcess stock, Flood ofStock, BrokerProcess guarded, Flood ofGuarded) throws Exception {
        sendInTurns(List.of(ofStock, ofGuarded), shape.producers);
        CpuTime ofStockBroker = new CpuTime(stock);
        CpuTime ofGuardedBroker = new CpuTime(guarded);
        sendInTurns(List.of(ofStock, ofGuarded), shape.producers);
        double stockUs = ofStockBroker.nanos() / 1e3 / shape.producers;
        double guardedUs = ofGuardedBroker.nanos() / 1e3 / shape.producers;

        assertEquals(2L * shape.producers, guarded.producerIdCount());
        assertTrue(Guarded.total(guarded, "PackedEntries") > shape.producers);
        Probed.assertNothingLost(guarded);
        assertTrue(guardedUs < LARGEST_RATIO * stockUs, shape.name + ": " + guardedUs + " µs against " + stockUs);
        return List.of(
                shape.name, format("%.1f", stockUs), format("%.1f", guardedUs), format("%.2f", guardedUs / stockUs));
    }

    private static void sendInTurns(List<Flood> both, int producers) throws IOException {
        for (int turn = 0; turn < TURNS; turn++) {
            both.get(turn % 2).send(producers / TURNS);
            both.get(1 - turn % 2).send(producers / TURNS);
        }
    }
}
