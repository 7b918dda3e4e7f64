import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaAlteration.Op;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.tools.ConfigCommand;

/**
 * Runs real brokers with the agent, one after the other, on 127.0.0.1. Prints a line for each use:
 * "+ use", or "- use".
 *
 * <p>Arguments: an empty folder, and agent.txt.
 */
public final class Brokers {
    static final PrintStream REPORT = System.out;
    static final MBeanServer BEANS = ManagementFactory.getPlatformMBeanServer();
    static Path work;
    /** The log of all brokers, and where that of the latest one begins. */
    static Path log;

    static int begin;
    static int port;

    /** Waits, because brokers log and apply things a little later. */
    static void use(String use, Callable<Boolean> holds) throws InterruptedException {
        String why = "";
        for (int tries = 0; tries < 50; tries++) {
            try {
                if (holds.call()) {
                    REPORT.println("+ " + use);
                    return;
                }
                why = "";
            } catch (Exception | LinkageError e) {
                why = " // " + e;
            }
            Thread.sleep(100);
        }
        REPORT.println("- " + use + why);
    }

    static void logs(String line) throws InterruptedException {
        use("logs " + line, () -> log().contains(line));
    }

    static String log() throws Exception {
        return Files.readString(log).substring(begin);
    }

    static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Without data, the broker begins with an empty folder. */
    static KafkaRaftServer start(String name, Path data, Map<String, String> settings) throws Exception {
        begin = Files.readString(log).length();
        port = freePort();
        int controller = freePort();
        Properties properties = new Properties();
        properties.putAll(Map.of(
                "process.roles",
                "broker,controller",
                "node.id",
                "1",
                "controller.listener.names",
                "CONTROLLER",
                "controller.quorum.voters",
                "1@127.0.0.1:" + controller,
                "listeners",
                "PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controller,
                "log.dirs",
                (data == null ? work.resolve(name) : data).toString(),
                "num.partitions",
                "1",
                "offsets.topic.replication.factor",
                "1"));
        properties.putAll(settings);
        Path file = work.resolve(name + ".properties");
        try (var out = Files.newOutputStream(file)) {
            properties.store(out, null);
        }
        StorageTool.execute(
                new String[] {
                    "format",
                    "--ignore-formatted",
                    "--cluster-id",
                    "AAAAAAAAAAAAAAAAAAAAAA",
                    "--config",
                    file.toString()
                },
                System.out);
        KafkaRaftServer server = new KafkaRaftServer(new KafkaConfig(properties), Time.SYSTEM);
        server.startup();
        return server;
    }

    static void stop(KafkaRaftServer server) {
        server.shutdown();
        server.awaitShutdown();
    }

    /** Sends a message with a new producer. */
    static Future<RecordMetadata> send(String topic) {
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + port), new ByteArraySerializer(), new ByteArraySerializer());
        return producer.send(new ProducerRecord<>(topic, new byte[] {1}));
    }

    static boolean arrives(Future<?> message) throws Exception {
        message.get(5, TimeUnit.SECONDS);
        return true;
    }

    static Map<String, String> attributes(String bean) throws Exception {
        Map<String, String> types = new HashMap<>();
        for (MBeanAttributeInfo attribute :
                BEANS.getMBeanInfo(new ObjectName(bean)).getAttributes()) {
            types.put(attribute.getName(), attribute.getType());
        }
        return types;
    }

    static Object read(String bean, String attribute) throws Exception {
        return BEANS.getAttribute(new ObjectName(bean), attribute);
    }

    static boolean alter(Admin admin, String type, String name, Double perHour) throws Exception {
        Map<String, String> entity = new HashMap<>();
        entity.put(type, name);
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(entity), List.of(new Op("producer_ids_rate", perHour)))))
                .all()
                .get(5, TimeUnit.SECONDS);
        return true;
    }

    /** Changes a setting of all brokers. */
    static boolean set(Admin admin, String setting, String value) throws Exception {
        admin.incrementalAlterConfigs(Map.of(
                        new ConfigResource(ConfigResource.Type.BROKER, ""),
                        List.of(new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET))))
                .all()
                .get(5, TimeUnit.SECONDS);
        return true;
    }

    static boolean kafkaConfigs(String... arguments) {
        ConfigCommand.main(Stream.concat(
                        Stream.of("--bootstrap-server", "127.0.0.1:" + port, "--entity-type", "users"),
                        Stream.of(arguments))
                .toArray(String[]::new));
        return true;
    }

    public static void main(String[] arguments) {
        haltAfter(() -> {
            run(arguments);
            return null;
        });
    }

    static void haltAfter(Callable<?> task) {
        int status = 1;
        try {
            task.call();
            status = 0;
        } catch (Throwable e) {
            e.printStackTrace();
        } finally {
            // Brokers have threads that would go on.
            Runtime.getRuntime().halt(status);
        }
    }

    static void logInto(Path folder) throws Exception {
        work = folder;
        log = work.resolve("log");
        System.setOut(new PrintStream(Files.newOutputStream(log), true));
    }

    static void run(String[] arguments) throws Exception {
        logInto(Path.of(arguments[0]));
        List<String[]> promised = Files.readAllLines(Path.of(arguments[1])).stream()
                .map(line -> line.split(" "))
                .toList();
        settings(promised);
        defaults(promised);
        lenient("pack");
        Status.run(promised);
    }

    static void lenient(String mode) throws Exception {
        KafkaRaftServer broker =
                start(mode, null, Map.of("producer.id.quota.mode", mode, "producer.id.quota.default.rate", "0.5"));
        logs("Tollgate guards this broker: mode " + mode);
        use(
                "JMX shows mode " + mode,
                () -> read("kafka.server:type=ProducerIds", "Mode").equals(mode));
        use("mode " + mode + " refuses nobody", () -> arrives(send("seen")) && arrives(send("seen")));
        logs("Tollgate in mode " + mode + " would have throttled user ANONYMOUS");
        stop(broker);
    }

    static void settings(List<String[]> promised) throws Exception {
        for (int value : new int[] {3, 4}) {
            Map<String, String> settings = new HashMap<>();
            settings.put("producer.id.quota.mode", value == 3 ? "OBSERVE" : "enforce");
            settings.put("producer.id.quota.default.rate", "0.5");
            promised.stream()
                    .filter(line -> line[0].equals("setting"))
                    .forEach(line -> settings.put(line[1], line[value]));
            KafkaRaftServer broker = start("settings-" + value, null, settings);
            logs("Tollgate guards this broker: mode "
                    + settings.get("producer.id.quota.mode").toLowerCase());
            String text = log();
            for (var setting : settings.entrySet()) {
                use(
                        setting.getKey() + "=" + setting.getValue(),
                        () -> !text.contains(" " + setting.getKey() + " = ")
                                && !text.contains("unknown setting " + setting.getKey()));
            }
            if (value == 3) {
                use("mode observe refuses nobody", () -> arrives(send("seen")) && arrives(send("seen")));
                logs("Tollgate in mode observe would have throttled user ANONYMOUS");
            }
            stop(broker);
        }
        KafkaRaftServer off = start("off", null, Map.of("producer.id.quota.mode", "off"));
        logs("Tollgate is off");
        stop(off);
        KafkaRaftServer wrong =
                start("wrong", null, Map.of("producer.id.quota.burst", "2", "producer.id.quota.mod", "off"));
        logs("Tollgate is disabled, so producer ID quotas are not enforced on this broker: "
                + "producer.id.quota.burst = 2: must be 0 to 1");
        stop(wrong);
    }

    static void defaults(List<String[]> promised) throws Exception {
        String sums = "kafka.server:type=ProducerIds";
        String user = sums + ",user=ANONYMOUS";
        KafkaRaftServer broker = start(
                "defaults",
                null,
                Map.of(
                        "producer.id.quota.default.rate",
                        "3",
                        "producer.id.quota.max.throttle.ms",
                        "500",
                        "producer.id.quota.mod",
                        "off"));
        logs("Tollgate guards this broker: mode enforce, default quota 3 new producer IDs per hour for each user, "
                + "window 3600 s in 4 layers");
        logs("Tollgate ignores the unknown setting producer.id.quota.mod. Did you mean producer.id.quota.mode?");
        use(
                "a quota of 3 lets 3 new producers pass",
                () -> arrives(send("orders")) && arrives(send("orders")) && arrives(send("events")));
        Future<?> refused = send("events");
        logs("Tollgate throttled user ANONYMOUS (1 request). "
                + "It exceeded its quota of 3 new producer IDs per hour (producer.id.quota.default.rate)");
        for (String[] line : promised) {
            for (String bean : line[0].equals("both")
                    ? List.of(sums, user)
                    : line[0].equals("sums")
                            ? List.of(sums)
                            : line[0].equals("user") ? List.of(user) : List.<String>of()) {
                use(
                        bean + " has " + line[1] + ", a " + line[2],
                        () -> line[2].equals(attributes(bean).get(line[1])));
            }
        }
        use(
                "JMX counts",
                () -> read(user, "Admitted").equals(3L)
                        && read(user, "QuotaPerHour").equals(3.0)
                        && read(sums, "Mode").equals("enforce"));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
            use("an admin client sets producer_ids_rate", () -> alter(admin, "user", "alice", 300.0));
            logs("Tollgate quota changed: user alice may use 300 new producer IDs per hour (producer_ids_rate)");
            use(
                    "an admin client reads producer_ids_rate",
                    () -> admin.describeClientQuotas(ClientQuotaFilter.all())
                                    .entities()
                                    .get()
                                    .get(new ClientQuotaEntity(Map.of("user", "alice")))
                                    .get("producer_ids_rate")
                            == 300.0);
            use("a client ID can have a producer_ids_rate", () -> alter(admin, "client-id", "a", 5.0));
            logs("Tollgate quota changed: client.id a may use 5 ");
            alter(admin, "client-id", "a", null);
            use(
                    "kafka-configs sets producer_ids_rate",
                    () -> kafkaConfigs("--entity-default", "--alter", "--add-config", "producer_ids_rate=1000000000"));
            logs("Tollgate default quota changed: "
                    + "users without a quota of their own may use 1000000000 new producer IDs per hour");
            use("a producer passes after its quota was raised", () -> arrives(refused));
            use(
                    "kafka-configs removes producer_ids_rate",
                    () -> kafkaConfigs("--entity-default", "--alter", "--delete-config", "producer_ids_rate"));
            for (String[] line : promised) {
                if (line[0].equals("dynamic")) {
                    begin = Files.readString(log).length();
                    use(
                            line[1] + " changes to " + line[2] + " while the broker runs",
                            () -> set(admin, line[1], line[2]));
                    logs(String.join(" ", List.of(line).subList(3, line.length)));
                }
            }
        }
        stop(broker);
    }
}
