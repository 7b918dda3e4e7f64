package io.tollgate.it.broker;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarFile;

/** Kafka's own command-line tools, from the published jars. */
public final class KafkaTool {
    private static final String NEW_PACKAGE = "org.apache.kafka.tools.";

    private KafkaTool() {}

    /**
     * The command line of a tool. The caller appends the arguments.
     *
     * @param oldClass main class of the tool in versions that have it in Scala; newer ones have it
     *     in another package
     */
    public static List<String> command(String kafkaVersion, String oldClass, String... jvmOptions)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                VersionTable.java(kafkaVersion).resolve("bin/java").toString(), "-Xmx256m", "-Dlog4j2.level=ERROR"));
        command.addAll(QuickStart.options(kafkaVersion));
        command.addAll(List.of(jvmOptions));
        command.addAll(List.of("-cp", BuildTree.brokerClassPath(kafkaVersion), mainClass(kafkaVersion, oldClass)));
        return command;
    }

    private static String mainClass(String kafkaVersion, String oldClass) throws IOException {
        String newClass = NEW_PACKAGE + oldClass.substring(oldClass.lastIndexOf('.') + 1);
        for (Path jar : BuildTree.brokerJars(kafkaVersion)) {
            if (jar.getFileName().toString().startsWith("kafka-tools-")) {
                try (JarFile tools = new JarFile(jar.toFile())) {
                    return tools.getEntry(newClass.replace('.', '/') + ".class") == null ? oldClass : newClass;
                }
            }
        }
        return oldClass;
    }
}
