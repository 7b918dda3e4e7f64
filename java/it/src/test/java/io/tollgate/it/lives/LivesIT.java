package io.tollgate.it.lives;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.MainPromise;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import net.bytebuddy.ByteBuddy;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Packed state survives a broker's whole life. The agent's package {@code lives} draws the lives
 * from seeds, and compares Kafka's real log with a twin without the agent. The system properties
 * lives.seed, lives.seeds and lives.seconds choose other lives, as {@code make test-lives} does.
 */
@MainPromise
class LivesIT {
    /** The fixed lives begin with this seed, because they then have all of {@link #COVERED}. */
    private static final long FIRST_FIXED_SEED = 100;

    private static final Long SEED = Long.getLong("lives.seed");
    private static final long SECONDS = Long.getLong("lives.seconds", 600);
    private static final long SEEDS = Long.getLong("lives.seeds", 40);

    /** The fixed lives must have had each of these. */
    private static final List<String> COVERED = List.of(
            "answer stored",
            "answer duplicate",
            "answer refused-OutOfOrderSequenceException",
            "answer refused-InvalidProducerEpochException",
            "answer refused-TransactionCoordinatorFencedException",
            "answer NO_ROOM",
            "answer NOT_NEXT",
            "start without a guard",
            "request that only mode pack spares",
            "life without transactions",
            "startup with a small share",
            "unpacked",
            "loaded packed",
            "compaction beside packed entries",
            "retry from disk",
            "merge of runs",
            "step during a merge",
            "adopted file",
            "adopted file that was cleaned away",
            "truncation of stored entries",
            "expiry of stored entries",
            "compaction beside stored entries",
            "failed directory for a read",
            "failed directory for a blocked store",
            "failed load for a read",
            "failed load for a blocked store",
            "retries after a failed directory",
            "excused request",
            "failed call",
            "room left for Kafka",
            "start with a longer expiration",
            "retention",
            "crash",
            "crash in a leak",
            "flood beyond the heap",
            "transactional wave of a leak",
            "truncation without the agent",
            "stalled high watermark",
            "stalled high watermark without packing",
            "overlapping ended transactions",
            "replay above a stalled high watermark",
            "removal",
            "safe removal",
            "safe stop with packed entries",
            "safe stop after the stock limit",
            "packed entries within the stock limit",
            "stall within the stock limit",
            "whole life within the stock limit",
            "last expiry",
            "more runs than open files",
            "request beside a full disk",
            "many_rolls",
            "shrunk snapshot",
            "second full file",
            "lost_file",
            "backup",
            "replay after a backup or a lost file",
            "Tollgate cannot write its file",
            "Tollgate has lost packed producers",
            "Tollgate moves producers to disk",
            "Tollgate refuses new producers",
            "Tollgate cannot move producers to");

    /** Kafka syncs some files of each log in ways that the lives cannot skip. */
    static final class InMemoryIfPossible implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext test) throws IOException {
            Path memory = Path.of("/dev/shm");
            return Files.isWritable(memory)
                    ? Files.createTempDirectory(memory, "lives")
                    : Files.createTempDirectory("lives");
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void records_and_answers_are_those_of_a_broker_without_the_agent(
            KafkaVersion version, @TempDir(factory = InMemoryIfPossible.class) Path folder) throws Exception {
        Path file = folder.resolve("output.txt");
        ChildProcess jvm = ChildProcess.start(command(version, folder), folder, file);
        assertTrue(jvm.waitFor(Duration.ofSeconds(SECONDS).plusMinutes(2)), "the JVM hangs");
        String output = Files.readString(file);
        assertEquals(0, jvm.exitCode(), output);
        output.lines().forEach(line -> System.out.println("Kafka " + version.version() + ": " + line));
        if (SEED == null) {
            assertTrue(output.contains(": " + SEEDS + " passed"), output);
            COVERED.forEach(what -> assertTrue(output.contains("saw " + what + ":"), "no life had: " + what));
        }
    }

    private static List<String> command(KafkaVersion version, Path folder) throws Exception {
        Path byteBuddy = Path.of(ByteBuddy.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        String inside = String.join(
                File.pathSeparator,
                BuildTree.agentJar().toString(),
                BuildTree.agentTests().toString(),
                BuildTree.brokerClassPath(version.version()));
        List<String> command = new ArrayList<>();
        command.add(version.java().resolve("bin/java").toString());
        command.addAll(List.of("-Xmx512m", "-XX:+UseSerialGC", "-ea:io.tollgate..."));
        if (SEED == null) {
            // The fixed lives end before the second compiler pays.
            command.add("-XX:TieredStopAtLevel=1");
            command.add("-Dlives.fixed=true");
        }
        command.addAll(List.of("-cp", BuildTree.agentTests() + File.pathSeparator + byteBuddy));
        command.addAll(List.of("io.tollgate.kafka.lives.LivesMain", inside, folder.toString()));
        command.addAll(List.of("" + (SEED == null ? FIRST_FIXED_SEED : SEED), "" + SEEDS, "" + SECONDS));
        return command;
    }
}
