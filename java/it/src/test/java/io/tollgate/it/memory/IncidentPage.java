package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import io.tollgate.it.broker.KafkaTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the commands of a page of the manual, in a directory that looks like Kafka's. The shell has
 * the broker's JMX_PORT, as one from {@code kubectl exec} does.
 */
public final class IncidentPage {
    /** The parts of the page, in its order. Each has a test that runs all its commands. */
    enum Part {
        PRODUCER_IDS,
        TRANSACTIONAL_IDS
    }

    private static final String SECOND_PART = "\n## If it is transactional IDs\n";
    /** What Kafka's scripts hand to the JVM of each tool. */
    private static final String JVM_OPTIONS = " ${JMX_PORT:+-Dcom.sun.management.jmxremote.port=$JMX_PORT"
            + " -Dcom.sun.management.jmxremote.host=127.0.0.1 -Dcom.sun.management.jmxremote.authenticate=false}"
            + " $KAFKA_JMX_OPTS $KAFKA_OPTS";

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final BrokerProcess broker;
    private final Path home;
    private final int heapMb;
    private final List<String> blocks;
    private final Set<String> notRun;

    IncidentPage(BrokerProcess broker, int heapMb, Path home, Part part) throws Exception {
        this(broker, heapMb, home, read("out-of-memory.md").split(SECOND_PART, 2)[part.ordinal()]);
    }

    public IncidentPage(BrokerProcess broker, int heapMb, Path home, String text) throws Exception {
        this.broker = broker;
        this.home = home;
        this.heapMb = heapMb;
        blocks = Stream.of(text.split("```sh\n"))
                .skip(1)
                .map(rest -> rest.split("\n```")[0])
                .toList();
        notRun = new HashSet<>(blocks);
        Files.createSymbolicLink(home.resolve("config"), broker.logFile().getParent());
        Files.createSymbolicLink(home.resolve("logs"), broker.logFile().getParent());
        script("kafka-configs.sh", KafkaTool.command(broker.kafkaVersion(), "kafka.admin.ConfigCommand"));
        script("kafka-jmx.sh", KafkaTool.command(broker.kafkaVersion(), "kafka.tools.JmxTool"));
        script(
                "tollgate",
                List.of(BuildTree.repository()
                        .resolve("target/release/tollgate")
                        .toString()));
    }

    public static String read(String page) throws IOException {
        return Files.readString(BuildTree.repository().resolve("docs").resolve(page));
    }

    private void script(String name, List<String> command) throws IOException {
        Path script = Files.createDirectories(home.resolve("bin")).resolve(name);
        String options = name.startsWith("kafka-") ? JVM_OPTIONS : "";
        String rest = command.stream().skip(1).map(word -> " '" + word + "'").collect(Collectors.joining());
        Files.writeString(script, "#!/bin/sh\nexec '" + command.get(0) + "'" + options + rest + " \"$@\"\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
    }

    /** Runs the one block that contains {@code words}, and returns what it printed. */
    String run(String words) throws Exception {
        return run(words, "");
    }

    /** @param more is appended to the command */
    String run(String words, String more) throws Exception {
        return run("", words, more);
    }

    /** @param before runs first in the same shell */
    public String run(String before, String words, String more) throws Exception {
        List<String> found =
                blocks.stream().filter(block -> block.contains(words)).toList();
        assertEquals(1, found.size(), "blocks with " + words);
        notRun.remove(found.get(0));
        String command = found.get(0)
                        .replace("localhost:9092", broker.bootstrap())
                        .replace("localhost:9999", "127.0.0.1:" + broker.jmxPort())
                        .replace("/var/lib/kafka/data", "'" + broker.data() + "'")
                        .replace("/opt/tollgate/tollgate-kafka-agent.jar", "'" + BuildTree.agentJar() + "'")
                        .replace("--heap 6G", "--heap " + heapMb + "M")
                + more;
        Path output = Files.createTempFile(home, "output", ".txt");
        String environment = "PATH=$PWD/bin:$PATH; export JMX_PORT=" + broker.jmxPort() + "; " + before;
        ChildProcess shell =
                ChildProcess.start(List.of("bash", "-euo", "pipefail", "-c", environment + command), home, output);
        if (!shell.waitFor(PATIENCE)) {
            shell.signal("KILL");
            fail(command + " has not ended: " + Files.readString(output));
        }
        assertEquals(0, shell.exitCode(), command + ": " + Files.readString(output));
        return Files.readString(output).strip();
    }

    Set<String> notRun() {
        return notRun;
    }
}
