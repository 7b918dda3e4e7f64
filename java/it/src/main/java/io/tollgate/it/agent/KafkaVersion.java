package io.tollgate.it.agent;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.Jdks;
import io.tollgate.it.broker.VersionTable;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A row of kafka-versions.txt: one Kafka version on one JDK, with KRaft or with ZooKeeper.
 *
 * @param generation the agent's name for the classes of this version; "none" if not supported
 * @param jdk the feature version of the JDK that runs the broker, such as 17
 * @param level "main", "ci", "ci-long" or "release"
 */
public record KafkaVersion(String version, String generation, boolean zooKeeper, int jdk, String level) {
    /**
     * System property that selects rows: "ends" those of the level main, "ci-long" those of that
     * level, "ci" those of both levels of CI, "generations" all of these, "all" every row, and
     * "3.9.1" that version.
     */
    public static final String PROPERTY = "kafka.versions";

    /** The supported versions that this run tests. */
    public static List<KafkaVersion> supported() {
        String asked = System.getProperty(PROPERTY, "ends");
        return switch (asked) {
            case "ends" -> ends();
            case "ci" -> ofLevels("ci", "ci-long");
            case "ci-long" -> ofLevels("ci-long");
            case "generations" -> ofLevels("main", "ci", "ci-long");
            case "all" -> ofLevels("main", "ci", "ci-long", "release");
            default -> named(asked);
        };
    }

    /** For tests to which the cluster's metadata do not matter: each version and JDK once. */
    public static List<KafkaVersion> supportedWithKraft() {
        Set<String> seen = new HashSet<>();
        return supported().stream()
                .filter(row -> seen.add(row.version + " " + row.jdk))
                .map(row -> new KafkaVersion(row.version, row.generation, false, row.jdk, row.level))
                .toList();
    }

    /** The newest and the oldest supported version, with KRaft. */
    public static List<KafkaVersion> ends() {
        return ofLevels("main");
    }

    /** The versions on which the agent must disable itself. */
    static List<KafkaVersion> unsupported() {
        return rows().filter(row -> !row.isSupported()).toList();
    }

    private static List<KafkaVersion> ofLevels(String... levels) {
        return rows().filter(row -> row.isSupported() && List.of(levels).contains(row.level))
                .toList();
    }

    private static List<KafkaVersion> named(String version) {
        String minor = version.substring(0, version.lastIndexOf('.') + 1);
        List<KafkaVersion> found = rows().filter(row -> !minor.isEmpty() && row.version.startsWith(minor))
                .filter(KafkaVersion::isSupported)
                .map(row -> new KafkaVersion(version, row.generation, row.zooKeeper, row.jdk, row.level))
                .toList();
        if (found.isEmpty()) {
            throw new IllegalArgumentException("kafka-versions.txt has no supported row for " + version);
        }
        return found;
    }

    private boolean isSupported() {
        return !generation.equals("none");
    }

    private static Stream<KafkaVersion> rows() {
        return VersionTable.rows().stream().map(KafkaVersion::parse);
    }

    private static KafkaVersion parse(String[] columns) {
        int jdk = Integer.parseInt(columns[3]);
        return new KafkaVersion(columns[0], columns[1], columns[2].equals("zookeeper"), jdk, columns[4]);
    }

    /** The home of its JDK. */
    public Path java() {
        return Jdks.forBroker(jdk);
    }

    public BrokerBuilder guarded(String name) {
        BrokerBuilder broker =
                Guarded.broker(name + "-" + version).kafka(version).java(java());
        return zooKeeper ? broker.zooKeeper() : broker;
    }

    @Override
    public String toString() {
        return "Kafka " + version + (zooKeeper ? " with ZooKeeper" : " with KRaft") + " on JDK " + jdk;
    }
}
