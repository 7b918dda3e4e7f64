package io.tollgate.kafka;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * The settings of the broker that a JVM is about to start, from its command line: {@code kafka.Kafka
 * FILE [--override NAME=VALUE]...}. Like {@link Launcher}, this class is compiled for Java 8.
 */
final class BrokerCommand {
    /** The JVM joins the arguments with spaces, which a path or a value may have, too. */
    private static final String BEFORE_OVERRIDE = " --override[ =]";

    /** The broker's properties. It is empty for any other program, and if they cannot be read. */
    final Map<String, Object> properties = new HashMap<>();

    /** The broker's {@code log.dirs}. It is empty if they are unknown. */
    final List<Path> disks = new ArrayList<>();

    /** @param command the main class or jar, and its arguments */
    BrokerCommand(String command) {
        String[] words = command.split(" ", 2);
        try {
            if (words.length == 2 && words[0].endsWith("Kafka")) {
                read(words[1].split(BEFORE_OVERRIDE));
            }
        } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
            // Kafka reads the same settings next, and says what is wrong with them.
            disks.clear();
        }
    }

    private void read(String[] arguments) throws IOException, ReflectiveOperationException {
        Path file = Paths.get(arguments[0]);
        // A pipe can be read only once, and Kafka needs it.
        if (!Files.isRegularFile(file)) {
            return;
        }
        Properties inFile = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            inFile.load(in);
        }
        inFile.forEach((name, value) -> properties.put((String) name, value));
        for (int i = 1; i < arguments.length; i++) {
            String[] override = arguments[i].split("=", 2);
            properties.put(override[0], override.length == 2 ? override[1] : "");
        }
        if (logDirs().contains("${")) {
            properties.putAll(withVariablesResolved());
        }
        for (String disk : logDirs().split(",")) {
            disks.add(Paths.get(disk.trim()));
        }
    }

    private String logDirs() {
        return properties
                .getOrDefault("log.dirs", properties.getOrDefault("log.dir", "/tmp/kafka-logs"))
                .toString();
    }

    /** Returns the properties after Kafka's config providers have replaced their variables. */
    private Map<String, ?> withVariablesResolved() throws ReflectiveOperationException {
        Class<?> definition = Class.forName("org.apache.kafka.common.config.ConfigDef");
        Class<?> config = Class.forName("org.apache.kafka.common.config.AbstractConfig");
        Object resolved = config.getConstructor(definition, Map.class, Map.class, boolean.class)
                .newInstance(definition.getConstructor().newInstance(), properties, Collections.emptyMap(), false);
        @SuppressWarnings("unchecked") // Kafka's public API declares this type.
        Map<String, ?> originals =
                (Map<String, ?>) config.getMethod("originals").invoke(resolved);
        return originals;
    }
}
