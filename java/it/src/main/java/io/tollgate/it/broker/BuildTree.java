package io.tollgate.it.broker;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Paths of the build's files. They are found from where this class was loaded, so they don't depend
 * on the working directory.
 */
public final class BuildTree {
    private BuildTree() {}

    /** @return {@code java/it/target} */
    public static Path itTarget() {
        return classes().getParent();
    }

    /** @return {@code java/it/target/classes} or {@code java/it/target/tollgate-it-VERSION.jar} */
    static Path classes() {
        try {
            return Path.of(BuildTree.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** @return the top of the repository */
    public static Path repository() {
        return itTarget().getParent().getParent().getParent();
    }

    /**
     * The agent's jar, as an operator gets it.
     *
     * @throws IllegalStateException when it has not been built
     */
    public static Path agentJar() {
        Path jar = repository().resolve("java/kafka/target/tollgate-kafka-agent.jar");
        if (!Files.isRegularFile(jar)) {
            throw new IllegalStateException("the agent has not been built: " + jar + " is missing (make java)");
        }
        return jar;
    }

    /** @return the agent's compiled tests, some of which also run on other Kafka versions */
    public static Path agentTests() {
        return repository().resolve("java/kafka/target/test-classes");
    }

    /** The jars of {@link #brokerJars} as a class path. */
    public static String brokerClassPath(String version) {
        return brokerJars(version).stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    /**
     * Kafka's published jars of one version, and nothing else.
     *
     * @throws IllegalStateException when they have not been fetched
     */
    public static List<Path> brokerJars(String version) {
        Path home = itTarget().resolve("broker-" + version);
        try (Stream<Path> files = Files.list(home)) {
            List<Path> jars =
                    files.filter(f -> f.toString().endsWith(".jar")).sorted().toList();
            if (jars.isEmpty()) {
                throw new IllegalStateException("no jars in " + home);
            }
            return jars;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "Kafka " + version + " has not been fetched: " + home + " is missing (scripts/broker-jars "
                            + version + ")",
                    e);
        }
    }
}
