package io.tollgate.it.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The JDKs that run brokers. A missing one fails the test, so that no run skips a JDK unseen. */
public final class Jdks {
    /** The feature version of the JDK that runs this. */
    public static final int OWN = Runtime.version().feature();

    private static final Map<Integer, Path> HOMES = new ConcurrentHashMap<>();

    private Jdks() {}

    /**
     * Returns the home of the JDK for a broker that kafka-versions.txt runs on this one. The system
     * property {@code tollgate.brokers.java} names a home for all brokers instead.
     */
    public static Path forBroker(int feature) {
        String home = System.getProperty("tollgate.brokers.java");
        return home == null ? home(feature) : Path.of(home);
    }

    public static Path home(int feature) {
        return feature == OWN ? Path.of(System.getProperty("java.home")) : HOMES.computeIfAbsent(feature, Jdks::find);
    }

    private static Path find(int feature) {
        Path script = BuildTree.repository().resolve("scripts/jdk");
        try {
            Process process = new ProcessBuilder(script.toString(), Integer.toString(feature)).start();
            String troubles = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
            String home = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (home.isEmpty()) {
                throw new IllegalStateException(troubles);
            }
            return Path.of(home);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
