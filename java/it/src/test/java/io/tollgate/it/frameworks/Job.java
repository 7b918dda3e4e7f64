package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** A running program from {@code tests/clients/frameworks}. */
final class Job implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    private final ChildProcess process;
    private final Path output;

    private Job(ChildProcess process, Path output) {
        this.process = process;
        this.output = output;
    }

    /** @param numbers the arguments behind the topic, as in tests/clients/README.md */
    static Job start(String program, BrokerProcess broker, String topic, int... numbers) throws IOException {
        Path launcher = BuildTree.repository().resolve("target/clients/" + program);
        List<String> command = new ArrayList<>(List.of(launcher.toString(), broker.bootstrap(), topic));
        for (int number : numbers) {
            command.add(Integer.toString(number));
        }
        Path logs = Files.createDirectories(BuildTree.itTarget().resolve("clients"));
        Path output = logs.resolve(topic + ".out");
        Files.deleteIfExists(output);
        Files.deleteIfExists(logs.resolve(topic + ".fail"));
        return new Job(ChildProcess.start(command, logs, output), output);
    }

    /** Waits for something that must happen while the job runs. */
    void await(String what, Callable<Boolean> hasHappened) throws Exception {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        while (!hasHappened.call()) {
            assertTrue(System.nanoTime() < deadline, "waited in vain until " + what + ": " + output());
            assertTrue(!process.waitFor(LOOK_EVERY), "the job ended before " + what + ": " + output());
        }
    }

    /** Lets a Flink job fail, so that it restarts from its last checkpoint. */
    void restart() throws Exception {
        Path request = Files.createFile(Path.of(output.toString().replaceFirst("out$", "fail")));
        await("it fails", () -> Files.notExists(request));
    }

    void awaitSuccess() throws Exception {
        assertTrue(process.waitFor(LIMIT) && process.exitCode() == 0, output());
    }

    /** Its warnings and errors so far. */
    String output() throws IOException {
        return Files.readString(output);
    }

    @Override
    public void close() {
        process.signal("KILL");
    }
}
