package io.tollgate.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.it.agent.KafkaConfigs;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import io.tollgate.it.broker.KafkaTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Runs commands of the manual against a broker, in a directory that looks like Kafka's. The shell
 * has the broker's JMX_PORT, as one from {@code kubectl exec} does.
 */
public final class ManualShell {
    /** What Kafka's scripts hand to the JVM of each tool. */
    private static final String JVM_OPTIONS = " ${JMX_PORT:+-Dcom.sun.management.jmxremote.port=$JMX_PORT"
            + " -Dcom.sun.management.jmxremote.host=127.0.0.1 -Dcom.sun.management.jmxremote.authenticate=false}"
            + " $KAFKA_JMX_OPTS $KAFKA_OPTS";

    private final BrokerProcess broker;
    private final Path home;
    private final Duration timeout;

    /** @param timeout the limit for each command */
    public ManualShell(BrokerProcess broker, Path home, Duration timeout) throws Exception {
        this.broker = broker;
        this.home = home;
        this.timeout = timeout;
        Files.createSymbolicLink(home.resolve("config"), broker.logFile().getParent());
        Files.createSymbolicLink(home.resolve("logs"), broker.logFile().getParent());
        script("kafka-configs.sh", kafkaConfigs());
        script("kafka-jmx.sh", KafkaTool.command(broker.kafkaVersion(), "kafka.tools.JmxTool"));
        script(
                "tollgate",
                List.of(BuildTree.repository()
                        .resolve("target/release/tollgate")
                        .toString()));
    }

    /** The manual's commands have no login, so the script adds one if the broker needs it. */
    private List<String> kafkaConfigs() throws Exception {
        return broker.users().isEmpty()
                ? KafkaTool.command(broker.kafkaVersion(), "kafka.admin.ConfigCommand")
                : new KafkaConfigs(broker, home).command();
    }

    private void script(String name, List<String> command) throws IOException {
        Path script = Files.createDirectories(home.resolve("bin")).resolve(name);
        String options = name.startsWith("kafka-") ? JVM_OPTIONS : "";
        String rest = command.stream().skip(1).map(word -> " '" + word + "'").collect(Collectors.joining());
        Files.writeString(script, "#!/bin/sh\nexec '" + command.get(0) + "'" + options + rest + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }

    /** Fills in this broker's addresses and paths, expects status 0, and returns the output. */
    public String run(String fromManual) throws Exception {
        String command = fromManual
                .replace("localhost:9092", broker.bootstrap())
                .replace("localhost:9999", "127.0.0.1:" + broker.jmxPort())
                .replace("/var/lib/kafka/data", "'" + broker.data() + "'")
                .replace("/opt/tollgate/tollgate-kafka-agent.jar", "'" + BuildTree.agentJar() + "'");
        Path output = Files.createTempFile(home, "output", ".txt");
        String environment = "PATH=$PWD/bin:$PATH; export JMX_PORT=" + broker.jmxPort() + "; ";
        String script = environment + cleanEnvFunction() + command;
        List<String> bash = List.of("bash", "-euo", "pipefail", "-c", script);
        ChildProcess shell = ChildProcess.start(bash, home, output);
        if (!shell.waitFor(timeout)) {
            shell.signal("KILL");
            fail(command + " has not ended: " + Files.readString(output));
        }
        assertEquals(0, shell.exitCode(), command + ": " + Files.readString(output));
        return Files.readString(output).strip();
    }

    /** Returns the manual's definition of the shell function that precedes each Kafka tool. */
    private static String cleanEnvFunction() throws IOException {
        String page = Files.readString(BuildTree.repository().resolve("docs/install.md"));
        return page.split("### Run Kafka's tools")[1].split("```(sh)?")[1];
    }
}
