package io.tollgate.it.agent;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jdks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** One run of {@code java -jar tollgate-kafka-agent.jar status}. */
public record Status(int exitStatus, String output) {
    public static Status of(List<BrokerProcess> brokers) throws IOException, InterruptedException {
        return with(
                brokers.stream().map(broker -> "127.0.0.1:" + broker.jmxPort()).toList());
    }

    /** Attaches to this broker alone, because the machine may run other people's. */
    public static Status byAttaching(BrokerProcess broker) throws Exception {
        return with(List.of(
                "--pid", broker.attribute("java.lang:type=Runtime", "Pid").toString()));
    }

    public static Status with(List<String> targets) throws IOException, InterruptedException {
        String java = Jdks.home(Jdks.OWN).resolve("bin/java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("-jar", BuildTree.agentJar().toString(), "status", "--timeout", "60"));
        command.addAll(targets);
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Status(process.waitFor(), output);
    }
}
