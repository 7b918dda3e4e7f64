import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Starts a broker with today's agent on the data that an earlier agent has left. It prints its uses
 * as {@link Brokers} does.
 *
 * <p>Arguments: an archive of the data, and the names of checks. Each check gets its own copy.
 */
public final class StoredData {
    private static final String SUMS = "kafka.server:type=ProducerIds";
    private static final String FLOOD = "flood";
    private static final int FLOOD_PRODUCERS = 2_000;
    /** The topic whose partition has the file {@code tollgate.idle}. */
    private static final String QUIET = "quiet";

    private static final int QUIET_PRODUCERS = 4_000;
    /** A setting that the agent no longer has. */
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";
    /** A budget that holds the other topics' entries, but few of the quiet topic's. */
    private static final double SMALL_BUDGET_BYTES = 4_000;

    private StoredData() {}

    public static void main(String[] arguments) {
        Brokers.haltAfter(() -> {
            Brokers.logInto(Files.createTempDirectory(Path.of("").toAbsolutePath(), "broker"));
            for (String check : List.of(arguments).subList(1, arguments.length)) {
                Path data = unpack(arguments[0], check);
                switch (check) {
                    case "quota" -> quota(data);
                    case "rate" -> defaultRate(data);
                    case "packed" -> packed(data);
                    case "chain" -> chain(data);
                    case "idle" -> idle(data);
                    case "flag" -> flag(data);
                    default -> throw new IllegalArgumentException("there is no check " + check);
                }
            }
            return null;
        });
    }

    private static Path unpack(String archive, String name) throws Exception {
        Path data = Files.createDirectory(Brokers.work.resolve(name));
        Process tar = new ProcessBuilder("tar", "-xzf", archive, "-C", data.toString())
                .inheritIO()
                .start();
        if (tar.waitFor() != 0) {
            throw new IllegalStateException("cannot unpack " + archive);
        }
        return data;
    }

    /** The cluster's metadata has a user's quota. */
    private static void quota(Path data) throws Exception {
        KafkaRaftServer broker = Brokers.start("quota", data, Map.of());
        Brokers.logs("user alice may use 200 new producer IDs per hour");
        Brokers.stop(broker);
    }

    /** The cluster's metadata has a dynamic config of the agent. */
    private static void defaultRate(Path data) throws Exception {
        KafkaRaftServer broker = Brokers.start("rate", data, Map.of());
        Brokers.use(
                "the default rate is 3",
                () -> Brokers.read(SUMS, "DefaultQuotaPerHour").equals(3.0));
        Brokers.stop(broker);
    }

    /** Most producers of the flooded topic are only in the newest file of packed producers. */
    private static void packed(Path data) throws Exception {
        KafkaRaftServer broker = Brokers.start("packed", data, Map.of());
        // If Kafka had read the producers from the log again, they would be unpacked.
        Brokers.use("a start loads packed producers", () -> count("PackedEntries") > 0);
        retryEachBatch(data, FLOOD, FLOOD_PRODUCERS);
        Brokers.stop(broker);
    }

    /**
     * A recovery from the oldest snapshot that has packed producers needs each file of the chain.
     */
    private static void chain(Path data) throws Exception {
        String oldest = files(data.resolve(FLOOD + "-0"), ".tollgate")
                .get(0)
                .getFileName()
                .toString();
        long offset = Long.parseLong(oldest.substring(0, 20));
        Files.delete(data.resolve(".kafka_cleanshutdown"));
        Files.writeString(data.resolve("recovery-point-offset-checkpoint"), "0\n1\n" + FLOOD + " 0 " + offset + "\n");
        KafkaRaftServer broker = Brokers.start("chain", data, Map.of());
        Brokers.logs("Recovering unflushed segment " + offset);
        retryEachBatch(data, FLOOD, FLOOD_PRODUCERS);
        Brokers.stop(broker);
    }

    /**
     * The file {@code tollgate.idle} and the setting say that the quiet topic's producers are idle.
     * The broker must keep them all the same, although they exceed its budget.
     */
    private static void idle(Path data) throws Exception {
        KafkaRaftServer broker = startWithSmallBudget(data, "enforce", Map.of(MIN_IDLE, "120000"));
        Brokers.logs("Tollgate guards this broker: mode enforce");
        Brokers.logs("Tollgate ignores the unknown setting " + MIN_IDLE);
        Brokers.use("most entries move to disk", () -> count("StoredEntries") > QUIET_PRODUCERS / 2);
        retryEachBatch(data, QUIET, QUIET_PRODUCERS);
        Brokers.use("no entry is forgotten", () -> count("Forgotten") == 0);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + Brokers.port))) {
            Brokers.set(admin, MIN_IDLE, "600000");
            Brokers.set(admin, "producer.id.quota.mode", "pack");
        }
        Brokers.use(
                "the mode changes beside a dynamic config " + MIN_IDLE,
                () -> Brokers.read(SUMS, "Mode").equals("pack"));
        Brokers.stop(broker);
    }

    /**
     * With the file {@code tollgate.packed}, a recovery bounds its snapshots in a mode that does
     * not pack. The entries that they leave out stay on disk.
     */
    private static void flag(Path data) throws Exception {
        KafkaRaftServer broker = startWithSmallBudget(data, "observe", Map.of());
        Brokers.use(
                "mode observe splits the snapshot of a recovery",
                () -> !files(data.resolve(QUIET + "-0"), ".tollgate").isEmpty());
        Brokers.use("mode observe leaves entries on disk", () -> count("StoredEntries") > 0);
        retryEachBatch(data, QUIET, QUIET_PRODUCERS);
        Brokers.stop(broker);
    }

    private static KafkaRaftServer startWithSmallBudget(Path data, String mode, Map<String, String> more)
            throws Exception {
        double share = SMALL_BUDGET_BYTES / Runtime.getRuntime().maxMemory();
        Map<String, String> settings = new HashMap<>(more);
        settings.put("log.cleaner.dedupe.buffer.size", "4000000");
        settings.put("producer.id.quota.mode", mode);
        settings.put("producer.id.quota.heap.share", String.format(Locale.ROOT, "%.15f", share));
        return Brokers.start(mode, data, settings);
    }

    private static long count(String attribute) throws Exception {
        return (Long) Brokers.read(SUMS, attribute);
    }

    /** The files of a partition, oldest first. */
    private static List<Path> files(Path partition, String suffix) throws Exception {
        try (Stream<Path> files = Files.list(partition)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    /** A broker has started a moment before it leads. Only a leader answers this request. */
    private static void awaitLeader(String topic) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + Brokers.port))) {
            admin.listOffsets(Map.of(new TopicPartition(topic, 0), OffsetSpec.latest()))
                    .all()
                    .get();
        }
    }

    /**
     * Sends each batch of a topic again, which has one for each producer. A broker that knows the
     * producer answers with the old offset. It tries only once, because a second try would find the
     * producers of the first.
     */
    private static void retryEachBatch(Path data, String topic, int producers) throws Exception {
        List<ByteBuffer> segments = new ArrayList<>();
        for (Path file : files(data.resolve(topic + "-0"), ".log")) {
            segments.add(ByteBuffer.wrap(Files.readAllBytes(file)));
        }
        awaitLeader(topic);
        int recognised = 0;
        try (Connection connection = new Connection(Brokers.port)) {
            for (ByteBuffer segment : segments) {
                while (segment.hasRemaining()) {
                    // A batch begins with its offset, which clients send as 0, and the size of the
                    // rest.
                    long offset = segment.getLong();
                    byte[] rest = new byte[segment.getInt()];
                    segment.get(rest);
                    ByteBuffer batch = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + rest.length);
                    batch.putLong(0).putInt(rest.length).put(rest).flip();
                    recognised += connection.produce(topic, batch) == offset ? 1 : 0;
                }
            }
        }
        String sign = recognised == producers ? "+ " : "- ";
        Brokers.REPORT.println(sign + "the broker recognises " + recognised + " of " + producers + " retries");
    }
}
