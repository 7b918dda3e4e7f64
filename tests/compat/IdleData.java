import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A topic with a file of idle times, in the data of a broker that has crashed. `run --record` adds
 * the topic with {@link #main}, and each test calls {@link #check}.
 *
 * <p>Arguments: a folder for the log, the data, the topic, and the number of its producers.
 */
public final class IdleData {
    static final String SUMS = "kafka.server:type=ProducerIds";
    static final String SHARE = "producer.id.quota.heap.share";
    /** Longer than {@link #check} runs, so only the file can tell that a producer is idle. */
    static final Duration IDLE_TIME = Duration.ofMinutes(2);
    /** A budget that holds the other topics' entries, but few of this topic's. */
    static final double BUDGET_BYTES = 4_000;

    public static void main(String[] arguments) {
        Brokers.haltAfter(() -> {
            Brokers.logInto(Path.of(arguments[0]));
            write(Path.of(arguments[1]), arguments[2], Integer.parseInt(arguments[3]));
            return null;
        });
    }

    /** Kafka's replay brings the forgotten producers back, and the agent must find them idle. */
    static void check(Path data, int producers) throws Exception {
        KafkaRaftServer broker = start(data, smallShare());
        Brokers.use("after a crash, idle producers are forgotten again, and no active ones",
                () -> (Long) Brokers.read(SUMS, "Forgotten") > producers / 2 && Brokers.read(SUMS, "ForgottenEarly").equals(0L));
        Brokers.stop(broker);
    }

    static String smallShare() {
        return String.format(Locale.ROOT, "%.15f", BUDGET_BYTES / Runtime.getRuntime().maxMemory());
    }

    static KafkaRaftServer start(Path data, String share) throws Exception {
        return Brokers.start("idle", data, Map.of(SHARE, share, "producer.id.quota.min.idle.ms", "" + IDLE_TIME.toMillis()));
    }

    static void write(Path data, String topic, int producers) throws Exception {
        KafkaRaftServer broker = start(data, "0.25");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + Brokers.port))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(Map.of("retention.ms", "-1",
                    "message.timestamp.after.max.ms", "" + Long.MAX_VALUE)))).all().get();
            Brokers.use("the topic has a leader", () -> {
                Brokers.awaitLeader(topic);
                return true;
            });
            try (Connection connection = new Connection(Brokers.port)) {
                for (int i = 0; i < producers; i++) {
                    SimpleRecord record = new SimpleRecord(PackedData.FUTURE.toEpochMilli() + i, new byte[] {1});
                    long id = PackedData.FIRST_ID + i;
                    connection.produce(topic, MemoryRecords.withIdempotentRecords(Compression.NONE, id, (short) 0, 0, record).buffer());
                }
            }
            Thread.sleep(2 * IDLE_TIME.toMillis());
            Brokers.set(admin, SHARE, smallShare());
            for (int tries = 0; Brokers.files(data, topic, "tollgate.idle").isEmpty(); tries++) {
                if (tries == 1_200) {
                    throw new IllegalStateException("the broker wrote no file of idle times");
                }
                Thread.sleep(100);
            }
            Brokers.unset(admin, SHARE);
        }
        Brokers.stop(broker);
        // As after a crash before the topic's first snapshot.
        Files.delete(data.resolve(".kafka_cleanshutdown"));
        Files.delete(data.resolve("recovery-point-offset-checkpoint"));
        for (String suffix : List.of(".snapshot", ".tollgate")) {
            for (Path file : Brokers.files(data, topic, suffix)) {
                Files.delete(file);
            }
        }
    }
}
