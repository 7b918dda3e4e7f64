package io.tollgate.it.agent;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.ChildProcess;
import io.tollgate.it.broker.KafkaTool;
import io.tollgate.it.broker.SaslUsers;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs Kafka's own command kafka-configs from the published jars, with or without the agent. */
public final class KafkaConfigs {
    /** @param output standard output and error */
    public record Result(int exitCode, String output) {}

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final BrokerProcess broker;
    private final Path home;

    /** @param home a directory for its files */
    public KafkaConfigs(BrokerProcess broker, Path home) {
        this.broker = broker;
        this.home = home;
    }

    /**
     * Runs it with the agent, like an operator who has the agent in KAFKA_OPTS. The native library
     * is out of reach, because the command must not need it.
     */
    public Result guarded(String... arguments) throws IOException, InterruptedException {
        return run(new String[] {"-javaagent:" + BuildTree.agentJar(), "-Dtollgate.native.path=/nowhere"}, arguments);
    }

    public Result stock(String... arguments) throws IOException, InterruptedException {
        return run(new String[0], arguments);
    }

    /** The command line, with the admin's login. The caller appends the arguments. */
    public List<String> command(String... jvmOptions) throws IOException, InterruptedException {
        Path settings = home.resolve("command.properties");
        try (OutputStream file = Files.newOutputStream(settings)) {
            broker.clientSettings(SaslUsers.ADMIN).store(file, null);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        List<String> command =
                new ArrayList<>(KafkaTool.command(broker.kafkaVersion(), "kafka.admin.ConfigCommand", jvmOptions));
        command.addAll(List.of("--command-config", settings.toString()));
        return command;
    }

    private Result run(String[] jvmOptions, String... arguments) throws IOException, InterruptedException {
        List<String> command = command(jvmOptions);
        command.addAll(List.of("--bootstrap-server", broker.bootstrap()));
        command.addAll(List.of(arguments));
        Path output = Files.createTempFile(home, "kafka-configs", ".txt");
        ChildProcess process = ChildProcess.start(command, home, output);
        if (!process.waitFor(PATIENCE)) {
            process.signal("KILL");
            throw new IOException("kafka-configs did not end: " + Files.readString(output));
        }
        // A JVM prints such a line for each variable that gives it options, as for a proxy.
        String printed = Files.readString(output).replaceAll("(?m)^(NOTE: )?Picked up \\w+: .*\n", "");
        return new Result(process.exitCode(), printed.strip());
    }
}
