package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Packing changes no answer. One seeded history runs on a real log of Kafka in two JVMs, without
 * the agent and with it, and both must print the same lines. The system properties history.seed and
 * history.steps choose another history.
 */
class SameAnswersIT {
    private static final long SEED = Long.getLong("history.seed", 1);
    private static final int STEPS = Integer.getInteger("history.steps", 3_000);
    /** Of 900 producers, 60 stay unpacked. */
    private static final int UNPACKED_BYTES = 60 * 440;

    /** The history must have a line that begins with each. */
    private static final List<String> COVERED = List.of(
            "append stored",
            "retry duplicate",
            "retry refused with org.apache.kafka.common.errors.OutOfOrderSequenceException",
            "retry refused with org.apache.kafka.common.errors.InvalidProducerEpochException",
            "hostile stored",
            "hostile refused with org.apache.kafka.common.errors.TransactionCoordinatorFencedException",
            "marker stored",
            "replicate stored",
            "flood stored",
            "open ",
            "roll",
            "snapshot",
            "expire some",
            "truncate",
            "restart",
            "damage",
            "crash",
            "write fails with an IOException",
            "read fails with an IOException");

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void a_log_answers_the_same_with_and_without_packing(
            KafkaVersion version, @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
        Path stock = folder.resolve("stock");
        Path agent = folder.resolve("agent");
        ChildProcess stockJvm = start(version, stock);
        ChildProcess agentJvm = start(
                version,
                agent,
                "-javaagent:" + BuildTree.agentJar(),
                "-ea:io.tollgate...",
                "-Dtollgate.test.unpacked.bytes=" + UNPACKED_BYTES);
        List<String> expected = history(stockJvm, stock);
        List<String> actual = history(agentJvm, agent);

        for (int i = 0; i < Math.min(expected.size(), actual.size()); i++) {
            assertEquals(expected.get(i), actual.get(i), "line " + (i + 1) + " of the histories in " + folder);
        }
        assertEquals(expected.size(), actual.size());
        for (String beginning : COVERED) {
            assertTrue(expected.stream().anyMatch(line -> line.startsWith(beginning)), "no line has " + beginning);
        }
        checkWhatTheAgentDid(agent);
    }

    private static void checkWhatTheAgentDid(Path folder) throws IOException {
        Properties did = new Properties();
        try (Reader file = Files.newBufferedReader(folder.resolve("agent.properties"))) {
            did.load(file);
        }
        assertTrue(Long.parseLong(did.getProperty("unpacked")) > STEPS / 2, did.toString());
        for (String name : List.of("packedByOtherThread", "splitLoads")) {
            assertTrue(Long.parseLong(did.getProperty(name)) > 0, did.toString());
        }
        for (String name : List.of("orphans", "forgotten", "faults", "bytesAfterClose")) {
            assertEquals("0", did.getProperty(name), name);
        }
    }

    private static ChildProcess start(KafkaVersion version, Path folder, String... options) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(version.java().resolve("bin/java").toString());
        command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.addAll(List.of(options));
        command.add("-cp");
        command.add(BuildTree.brokerClassPath(version.version()) + File.pathSeparator + BuildTree.agentTests());
        command.add("io.tollgate.kafka.hooks.LogHistoryMain");
        command.addAll(List.of(folder.getFileName().toString(), folder.toString(), "" + SEED, "" + STEPS));
        return ChildProcess.start(command, Files.createDirectory(folder), folder.resolve("output.txt"));
    }

    private static List<String> history(ChildProcess jvm, Path folder) throws Exception {
        assertTrue(jvm.waitFor(Duration.ofMinutes(5)), "the JVM in " + folder + " hangs");
        assertEquals(0, jvm.exitCode(), Files.readString(folder.resolve("output.txt")));
        return Files.readAllLines(folder.resolve("history.txt"));
    }
}
