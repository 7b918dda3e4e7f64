package io.tollgate.it.broker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/**
 * JVM options for short runs of Kafka. The JVM starts in half the time, but is slower in the long
 * run. It loads the broker's classes from an archive (class data sharing).
 */
public final class QuickStart {
    private static final String FIRST_COMPILER_ONLY = "-XX:TieredStopAtLevel=1";

    /** Beside other brokers, a collector's threads would spin while one of them lacks a core. */
    private static final String ONE_COLLECTOR_THREAD = "-XX:ParallelGCThreads=1";

    /**
     * Java 25 would print that an agent needs a module which the archive lacks. That does no harm.
     */
    private static final String QUIET_ARCHIVE = "-Xlog:cds=off";

    private QuickStart() {}

    /**
     * Returns the options for one of Kafka's tools, on the version's own JDK. A tool uses the
     * class archive only if it exists already, because writing it takes longer than a tool saves.
     */
    public static List<String> options(String kafkaVersion) throws IOException, InterruptedException {
        return Files.exists(archivePath(kafkaVersion))
                ? options(VersionTable.java(kafkaVersion), kafkaVersion)
                : List.of(FIRST_COMPILER_ONLY);
    }

    /**
     * Returns the options for a broker. An archive fits only the JDK that wrote it, and takes as
     * long to write as it saves in ten starts. So other JDKs and rare versions get none.
     */
    static List<String> options(Path java, String kafkaVersion) throws IOException, InterruptedException {
        List<String> options = new ArrayList<>(List.of(FIRST_COMPILER_ONLY, ONE_COLLECTOR_THREAD));
        if (java.equals(VersionTable.java(kafkaVersion)) && VersionTable.isStartedOften(kafkaVersion)) {
            options.addAll(List.of(QUIET_ARCHIVE, "-XX:SharedArchiveFile=" + archive(kafkaVersion)));
        }
        return options;
    }

    /**
     * The first call for a version runs a broker to write the archive, which takes some seconds.
     */
    private static synchronized Path archive(String kafkaVersion) throws IOException, InterruptedException {
        Path archive = archivePath(kafkaVersion);
        if (!Files.exists(archive)
                || BuildTree.brokerJars(kafkaVersion).stream().anyMatch(jar -> isNewer(jar, archive))) {
            Path part =
                    archive.resolveSibling("classes-" + ProcessHandle.current().pid());
            try (BrokerProcess broker = BrokerProcess.builder("classes")
                    .kafka(kafkaVersion)
                    .asInProduction()
                    // A JVM with a Java agent, such as JaCoCo, writes no archive.
                    .launcher("env", "-u", "JAVA_TOOL_OPTIONS")
                    .jvmArgument(FIRST_COMPILER_ONLY)
                    .jvmArgument("-XX:ArchiveClassesAtExit=" + part)
                    .start()) {
                broker.createTopic("any", 1);
                broker.stop();
            }
            Files.move(part, archive, StandardCopyOption.REPLACE_EXISTING);
        }
        return archive;
    }

    private static Path archivePath(String kafkaVersion) throws IOException {
        int build = Files.readString(VersionTable.java(kafkaVersion).resolve("release"))
                .hashCode();
        return BuildTree.itTarget()
                .resolve("broker-" + kafkaVersion + "/classes-" + Integer.toHexString(build) + ".jsa");
    }

    private static boolean isNewer(Path one, Path other) {
        return one.toFile().lastModified() > other.toFile().lastModified();
    }
}
