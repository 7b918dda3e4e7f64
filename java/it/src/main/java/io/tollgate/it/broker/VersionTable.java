package io.tollgate.it.broker;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Reads kafka-versions.txt, which lists the brokers that tests run. */
public final class VersionTable {
    private static final int VERSION = 0;
    private static final int JDK = 3;
    private static final int LEVEL = 4;

    private VersionTable() {}

    /** The columns of each row, from the newest version to the oldest. */
    public static List<String[]> rows() {
        try (InputStream table = VersionTable.class.getResourceAsStream("/kafka-versions.txt")) {
            return new String(table.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> line.strip().split(" +"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the home of the JDK that runs a version by default: that of the first row of its minor version. */
    static Path java(String version) {
        String minor = version.substring(0, version.lastIndexOf('.') + 1);
        return Jdks.forBroker(rows().stream()
                .filter(row -> row[VERSION].startsWith(minor))
                .map(row -> Integer.parseInt(row[JDK]))
                .findFirst()
                .orElse(Jdks.OWN));
    }

    /** Returns whether CI runs the longer tests on this version, and so starts it many times. */
    static boolean isStartedOften(String version) {
        return rows().stream().anyMatch(row -> row[VERSION].equals(version) && row[LEVEL].matches("main|ci-long"));
    }

    static String newest() {
        return rows().stream()
                .filter(row -> row[LEVEL].equals("main"))
                .map(row -> row[VERSION])
                .findFirst()
                .orElseThrow();
    }
}
