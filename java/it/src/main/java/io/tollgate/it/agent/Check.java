package io.tollgate.it.agent;

import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** One run of {@code java -jar tollgate-kafka-agent.jar check}. */
public record Check(int exitStatus, String output) {
    /** @param java the home of the JDK that runs the command */
    public static Check of(Path java, Path kafkaDirectory) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        java.resolve("bin/java").toString(),
                        "-jar",
                        BuildTree.agentJar().toString(),
                        "check",
                        kafkaDirectory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Check(process.waitFor(), output);
    }
}
