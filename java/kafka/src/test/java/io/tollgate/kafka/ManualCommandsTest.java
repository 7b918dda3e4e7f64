package io.tollgate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A shell in a broker's container has the broker's variables, and Kafka's scripts hand them to each
 * tool. This runs every such command of the manual there. HeapAlertsIT has one with the real tool.
 */
class ManualCommandsTest {
    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);
    private static final Pattern TOOL = Pattern.compile("bin/kafka-[a-z-]+\\.sh");

    /** The variables that kafka-run-class.sh turns into options of the JVM. */
    private static final List<String> VARIABLES = List.of(
            "JMX_PORT",
            "KAFKA_JMX_OPTS",
            "KAFKA_HEAP_OPTS",
            "KAFKA_JVM_PERFORMANCE_OPTS",
            "KAFKA_GC_LOG_OPTS",
            "KAFKA_LOG4J_OPTS",
            "KAFKA_OPTS");

    /**
     * A tool that prints the variables that it has inherited from the broker, and fails if there
     * are any.
     */
    private static final String SCRIPT = """
            #!/bin/sh
            ! env | grep =of-the-broker
            """;

    /**
     * Fails if the shell has lost a variable, which a broker that is started from it would need.
     */
    private static final String STILL_SET = "test $(env | grep -c =of-the-broker) = " + VARIABLES.size();

    @TempDir
    private Path home;

    @Test
    void no_tool_inherits_a_variable_of_the_broker_and_the_shell_keeps_them() throws Exception {
        Files.createDirectories(home.resolve("bin"));
        Files.createFile(Files.createDirectories(home.resolve("config")).resolve("server.properties"));
        List<Path> pages;
        try (Stream<Path> files = Files.list(Path.of("../../docs"))) {
            pages = files.filter(file -> file.toString().endsWith(".md")).toList();
        }
        int blocks = 0;
        for (Path page : pages) {
            for (MatchResult block :
                    BLOCK.matcher(Files.readString(page)).results().toList()) {
                if (TOOL.matcher(block.group(1)).find()) {
                    run(block.group(1));
                    blocks++;
                }
            }
        }
        assertTrue(blocks >= 9, blocks + " blocks");
    }

    private void run(String commands) throws Exception {
        for (MatchResult tool : TOOL.matcher(commands).results().toList()) {
            Path script = Files.writeString(home.resolve(tool.group()), SCRIPT);
            Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        }
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", cleanEnv() + commands + STILL_SET)
                .directory(home.toFile())
                .redirectErrorStream(true);
        VARIABLES.forEach(name -> shell.environment().put(name, "of-the-broker"));
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), commands + output);
    }

    /** Returns the manual's definition of the shell function that precedes each Kafka tool. */
    private static String cleanEnv() throws Exception {
        String page = Files.readString(Path.of("../../docs/install.md"));
        return page.split("### Run Kafka's tools")[1].split("```(sh)?")[1];
    }
}
