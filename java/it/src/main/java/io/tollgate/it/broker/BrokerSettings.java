package io.tollgate.it.broker;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Writes {@code server.properties} for one node on 127.0.0.1 with a small heap. A caller can
 * replace every line.
 */
final class BrokerSettings {
    private BrokerSettings() {}

    /**
     * @param roles value of process.roles; a node that is no controller needs
     *     {@code controller.quorum.voters} in {@code extra}
     * @param zooKeeper whether ZooKeeper listens at the controller's port; there are no roles then
     */
    static String render(
            String roles,
            boolean zooKeeper,
            int port,
            int controllerPort,
            Path data,
            SaslUsers users,
            Map<String, String> extra) {
        Map<String, String> all = new LinkedHashMap<>();
        all.put("process.roles", roles);
        all.put("node.id", "1");
        all.put("controller.quorum.voters", "1@127.0.0.1:" + controllerPort);
        all.put("controller.listener.names", "CONTROLLER");
        all.put("listeners", "CLIENT://127.0.0.1:" + port + ",CONTROLLER://127.0.0.1:" + controllerPort);
        all.put("advertised.listeners", "CLIENT://127.0.0.1:" + port);
        all.put("inter.broker.listener.name", "CLIENT");
        if (users.isEmpty()) {
            all.put("listener.security.protocol.map", "CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT");
        } else {
            all.put("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
            all.put("sasl.enabled.mechanisms", "PLAIN");
            all.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
            all.put("listener.name.client.plain.sasl.jaas.config", users.brokerJaas());
        }
        all.put("log.dirs", data.toString());
        // A single node can't replicate internal topics, and one partition of each is enough.
        all.put("offsets.topic.replication.factor", "1");
        all.put("offsets.topic.num.partitions", "1");
        all.put("transaction.state.log.replication.factor", "1");
        all.put("transaction.state.log.min.isr", "1");
        all.put("transaction.state.log.num.partitions", "1");
        all.put("share.coordinator.state.topic.replication.factor", "1");
        all.put("share.coordinator.state.topic.min.isr", "1");
        all.put("group.initial.rebalance.delay.ms", "0");
        all.put("auto.create.topics.enable", "false");
        all.put("num.network.threads", "2");
        all.put("num.io.threads", "4");
        // By default, an idle controller writes a record twice a second, which costs CPU time.
        all.put("metadata.max.idle.interval.ms", "5000");
        // By default, the log cleaner takes 128 MiB of heap at start. A broker with 192 MiB would
        // be nearly full before the first client connects.
        all.put("log.cleaner.dedupe.buffer.size", "2097152");
        if (zooKeeper) {
            all.keySet()
                    .removeAll(Set.of(
                            "process.roles", "node.id", "controller.quorum.voters", "controller.listener.names"));
            all.put("broker.id", "1");
            all.put("zookeeper.connect", "127.0.0.1:" + controllerPort);
            // ZooKeeper starts at the same time.
            all.put("zookeeper.connection.timeout.ms", "120000");
            all.put("listeners", "CLIENT://127.0.0.1:" + port);
        } else if (roles.equals("broker")) {
            all.put("listeners", "CLIENT://127.0.0.1:" + port);
        } else if (roles.equals("controller")) {
            all.put("listeners", "CONTROLLER://127.0.0.1:" + controllerPort);
            all.remove("advertised.listeners");
            all.remove("inter.broker.listener.name");
        }
        all.putAll(extra);
        StringBuilder text = new StringBuilder();
        all.forEach((key, value) ->
                text.append(key).append('=').append(escaped(value)).append('\n'));
        return text.toString();
    }

    /** Escapes a value for java.util.Properties, which reads the file as Latin-1. */
    static String escaped(String value) {
        StringBuilder text = new StringBuilder();
        value.replace("\\", "\\\\")
                .chars()
                .forEach(c -> text.append(c < 127 ? Character.toString(c) : String.format("\\u%04x", c)));
        return text.toString();
    }

    /**
     * Log4j 2 settings that write all messages from level INFO on to one file, in Kafka's own
     * format. They are not in YAML, because Kafka's jars can read that only since 4.0.
     */
    static String log4j(Path file) {
        return """
                appender.file.type = File
                appender.file.name = File
                appender.file.fileName = %s
                appender.file.layout.type = PatternLayout
                appender.file.layout.pattern = [%%d] %%p %%m (%%c)%%n
                rootLogger.level = INFO
                rootLogger.appenderRef.file.ref = File
                """.formatted(escaped(file.toString()));
    }
}
