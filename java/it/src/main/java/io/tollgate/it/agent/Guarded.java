package io.tollgate.it.agent;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/** Builds brokers with the agent, and reads its log lines and JMX attributes. */
public final class Guarded {
    public static final String RATE = "producer.id.quota.default.rate";
    public static final String BURST = "producer.id.quota.burst";
    public static final String MODE = "producer.id.quota.mode";
    public static final String LIMITER = "producer.id.quota.limiter";
    public static final String WINDOW = "producer.id.quota.window.size.seconds";
    public static final String LAYERS = "producer.id.quota.cache.layer.count";
    public static final String MAX_THROTTLE = "producer.id.quota.max.throttle.ms";
    public static final String MAX_USERS = "producer.id.quota.max.users";
    private static final String THROTTLED = " throttled ";
    private static final String FLOOD = " sees a flood ";
    public static final String TOTALS = "kafka.server:type=ProducerIds";

    private Guarded() {}

    public static BrokerBuilder broker(String name) {
        return BrokerProcess.builder(name).agent(BuildTree.agentJar());
    }

    /**
     * Returns a JVM argument that shortens the 15 minutes for which the heap's budget remembers who
     * is heavy, and reports a refusal. The agent then also counts more often.
     */
    public static String heapWindow(int ms) {
        return "-Dtollgate.test.window.ms=" + ms;
    }

    /** The agent's log lines from all runs of the broker, without those about single users. */
    public static List<String> lines(BrokerProcess broker) {
        return all(broker)
                .filter(line -> !line.contains(THROTTLED) && !line.contains(FLOOD))
                .toList();
    }

    /** The agent's log lines about clients that leak. */
    public static List<String> floods(BrokerProcess broker) {
        return all(broker).filter(line -> line.contains(FLOOD)).toList();
    }

    /** The agent's log lines about users that it throttled, or would have throttled. */
    public static List<String> throttles(BrokerProcess broker) {
        return all(broker).filter(line -> line.contains(THROTTLED)).toList();
    }

    private static Stream<String> all(BrokerProcess broker) {
        return Stream.concat(broker.log().lines(), broker.output().lines()).filter(line -> line.contains("Tollgate"));
    }

    public static long total(BrokerProcess broker, String attribute) throws IOException, JMException {
        return ((Number) broker.attribute(TOTALS, attribute)).longValue();
    }

    public static long of(BrokerProcess broker, String user, String attribute) throws IOException, JMException {
        return ((Number) broker.attribute(TOTALS + ",user=" + user, attribute)).longValue();
    }

    /** Changes the mode of the running cluster, and waits until this broker has it. */
    public static void setMode(BrokerProcess broker, String mode) throws Exception {
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.BROKER, ""),
                            List.of(new AlterConfigOp(new ConfigEntry(MODE, mode), AlterConfigOp.OpType.SET))))
                    .all()
                    .get();
        }
        Eventually.assertEquals(mode, () -> broker.attribute(TOTALS, "Mode"));
    }

    /** Adds a setting for the broker's next run. It overrides an earlier one. */
    public static void append(BrokerProcess broker, String key, String value) throws IOException {
        Path properties = broker.logFile().resolveSibling("server.properties");
        Properties setting = new Properties();
        setting.setProperty(key, value);
        try (OutputStream file = Files.newOutputStream(properties, StandardOpenOption.APPEND)) {
            setting.store(file, null);
        }
    }
}
