import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Adds a topic with files of packed producers to a broker's data, and a transactional ID for the
 * tool. Only `run --record` runs it.
 *
 * <p>A running broker writes such a file only beside a snapshot of many thousands of entries. A
 * broker that recovers a log in a small heap writes far smaller snapshots, so this lets one recover.
 *
 * <p>Arguments: a folder for the log, the data, the topic, and the number of its producers.
 */
public final class PackedData {
    /** Kafka expires a producer by the time of its last record, so these do not expire. */
    static final Instant FUTURE = Instant.parse("2200-01-01T00:00:00Z");
    /** Far above the IDs that the broker hands out. */
    static final long FIRST_ID = 1_000_000;
    /** Each segment ends with a snapshot. */
    static final int SEGMENTS = 4;
    /** A whole file has several times as many. */
    static final int MOST_BYTES_IN_CHAIN = 500;

    public static void main(String[] arguments) {
        Brokers.haltAfter(() -> {
            Brokers.logInto(Path.of(arguments[0]));
            write(Path.of(arguments[1]), arguments[2], Integer.parseInt(arguments[3]));
            recover(Path.of(arguments[1]), arguments[2]);
            return null;
        });
    }

    static KafkaRaftServer start(Path data, String share) throws Exception {
        return Brokers.start("packed", data, Map.of("producer.id.quota.heap.share", share,
                "log.cleaner.dedupe.buffer.size", "2097152", "transaction.state.log.num.partitions", "1",
                "transaction.state.log.replication.factor", "1", "transaction.state.log.min.isr", "1"));
    }

    static void write(Path data, String topic, int producers) throws Exception {
        KafkaRaftServer broker = start(data, "0.25");
        String address = "127.0.0.1:" + Brokers.port;
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of("retention.ms", "-1",
                    "message.timestamp.after.max.ms", "" + Long.MAX_VALUE, "segment.ms", "3600000")))).all().get();
        }
        try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", address, "transactional.id", "shop"),
                new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", new byte[] {1}));
            producer.commitTransaction();
        }
        try (Connection connection = new Connection(Brokers.port)) {
            for (int i = 0; i < producers; i++) {
                // A leap of the records' time begins a segment.
                long timeMs = FUTURE.plus(Duration.ofHours(2L * (i * SEGMENTS / producers))).toEpochMilli() + i;
                SimpleRecord[] records = new SimpleRecord[1 + i % 2];
                Arrays.fill(records, new SimpleRecord(timeMs, new byte[] {1}));
                ByteBuffer batch = MemoryRecords.withIdempotentRecords(Compression.NONE, FIRST_ID + i, (short) (i % 3), 0, records).buffer();
                connection.produce(topic, batch);
            }
        }
        Brokers.stop(broker);
    }

    static void recover(Path data, String topic) throws Exception {
        Files.delete(data.resolve(".kafka_cleanshutdown"));
        Files.delete(data.resolve("recovery-point-offset-checkpoint"));
        for (Path snapshot : Brokers.files(data, topic, ".snapshot")) {
            Files.delete(snapshot);
        }
        KafkaRaftServer broker = start(data, "0.002");
        // The older files shrink to a chain in the background.
        for (int tries = 0; Files.size(Brokers.files(data, topic, ".tollgate").get(0)) > MOST_BYTES_IN_CHAIN; tries++) {
            if (tries == 300) {
                throw new IllegalStateException("the files of packed producers have not shrunk");
            }
            Thread.sleep(100);
        }
        // The stop makes this small snapshot whole. After a real flood, it stays split.
        Path latest = Collections.max(Brokers.files(data, topic, ".snapshot"));
        byte[] split = Files.readAllBytes(latest);
        Brokers.stop(broker);
        Files.write(latest, split);
        if (Brokers.files(data, topic, ".tollgate").size() < 2) {
            throw new IllegalStateException("the broker wrote fewer than two files of packed producers");
        }
    }
}
