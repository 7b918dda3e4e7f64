package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The program that the command {@code check} runs in a JVM of its own, with the agent and with
 * Kafka's jars. It makes the checks of a broker's start, and prints a {@link Row} for each feature.
 */
public final class FitReport {
    /** The class of a broker with ZooKeeper, which Kafka has up to version 3.9. */
    private static final String ZOOKEEPER_SERVER = "kafka/server/KafkaServer.class";

    /**
     * Whether one feature fits.
     *
     * @param isForPacking whether a broker that depends on the agent may not start without it
     * @param lack why the feature does not fit, or an empty text if it does
     */
    public record Row(String feature, boolean isForPacking, String lack) {
        /** Begins each row's line, because the JVM may print other lines. */
        private static final String MARK = "feature\t";

        /** Returns the rows among the lines of the program's output. */
        public static List<Row> allIn(String output) {
            return output.lines()
                    .filter(line -> line.startsWith(MARK))
                    .map(line -> line.split("\t", -1))
                    .map(cells -> new Row(cells[1], Boolean.parseBoolean(cells[2]), cells[3]))
                    .toList();
        }

        private String line() {
            return MARK + feature + "\t" + isForPacking + "\t" + AgentLog.oneLine(lack);
        }
    }

    private FitReport() {}

    public static void main(String[] arguments) {
        PrintStream out = System.out;
        // The rows say all that Kafka and the agent would log.
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        rows().forEach(row -> out.println(row.line()));
        out.flush();
        // Kafka's classes may have started threads.
        System.exit(0);
    }

    private static List<Row> rows() {
        ClassLoader kafka = FitReport.class.getClassLoader();
        FeatureState features = InstalledAgent.features();
        boolean hasZooKeeper = kafka.getResource(ZOOKEEPER_SERVER) != null;
        List<Row> rows = new ArrayList<>();
        for (Feature feature : Feature.values()) {
            String lack = features.lackWithBases(feature, kafka, Map.of("process.roles", "broker"));
            if (lack == null && hasZooKeeper) {
                lack = features.lackWithBases(feature, kafka, Map.of());
            }
            if (hasZooKeeper || feature != Feature.ZOOKEEPER_QUOTAS) {
                boolean isForPacking = feature == Feature.REQUESTS || Feature.PACKED_IDS.needs(feature);
                rows.add(new Row(Setting.word(feature), isForPacking, lack == null ? "" : lack));
            }
        }
        return rows;
    }
}
