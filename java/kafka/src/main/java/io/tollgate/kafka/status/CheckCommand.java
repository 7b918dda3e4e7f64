package io.tollgate.kafka.status;

import io.tollgate.kafka.hooks.FitReport;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URISyntaxException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The command {@code check}, which says which of the agent's features fit an installed Kafka. */
final class CheckCommand {
    static final String HELP = """
            usage: java -jar tollgate-kafka-agent.jar check KAFKA_DIRECTORY

            Prints a verdict, and a row for each feature of this agent: whether it fits the
            Kafka in that directory. It starts no broker, and reads no data.

            Exit status: 0 all fit, 1 packing fits but something else does not, 2 packing does not fit,
            3 unknown, as for wrong usage.
            """;

    /** The places of the jars in a directory: Apache's layout, Confluent's, and the jars alone. */
    private static final List<String> JAR_FOLDERS = List.of("libs", "share/java/kafka", "");

    private CheckCommand() {}

    /** Runs the command with the arguments after {@code check}, and returns its exit status. */
    static int run(List<String> arguments, PrintStream out) throws InterruptedException {
        if (arguments.contains("--help")) {
            out.print(HELP);
            return Health.OK.exitStatus;
        }
        if (arguments.size() != 1 || arguments.get(0).isEmpty()) {
            return print(out, Health.UNKNOWN, "check needs one argument, Kafka's directory. See check --help.");
        }
        File folder = JAR_FOLDERS.stream()
                .map(name -> new File(arguments.get(0), name))
                .filter(CheckCommand::hasKafka)
                .findFirst()
                .orElse(null);
        if (folder == null) {
            return print(out, Health.UNKNOWN, "found no jar of Kafka in " + arguments.get(0) + " or its folder libs");
        }
        try {
            return print(out, fitOf(folder));
        } catch (IOException | URISyntaxException e) {
            return print(out, Health.UNKNOWN, e.getMessage());
        }
    }

    private static boolean hasKafka(File folder) {
        String[] names = folder.list();
        return names != null && Stream.of(names).anyMatch(name -> name.matches("kafka.*\\.jar"));
    }

    /** Loads the agent beside the jars in this folder, in another JVM, as a broker would. */
    private static List<FitReport.Row> fitOf(File folder) throws IOException, URISyntaxException, InterruptedException {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Path agent = Path.of(CheckCommand.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        Process jvm = new ProcessBuilder(
                        java.toString(),
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        "-javaagent:" + agent,
                        "-cp",
                        "*",
                        FitReport.class.getName())
                .directory(folder)
                .redirectErrorStream(true)
                .start();
        String output = new String(jvm.getInputStream().readAllBytes(), Charset.defaultCharset());
        if (jvm.waitFor() != 0) {
            throw new IOException("cannot load the jars in " + folder + ": " + output.strip());
        }
        return FitReport.Row.allIn(output);
    }

    private static int print(PrintStream out, List<FitReport.Row> rows) {
        List<FitReport.Row> misfits =
                rows.stream().filter(row -> !row.lack().isEmpty()).toList();
        String count = (rows.size() - misfits.size()) + " of " + rows.size() + " features fit this Kafka";
        int status;
        if (misfits.isEmpty()) {
            status = print(out, Health.OK, count);
        } else if (misfits.stream().noneMatch(FitReport.Row::isForPacking)) {
            status = print(out, Health.WARNING, count + ". Packing fits, so each broker starts on it");
        } else {
            String meaning = ". Packing does not, so a broker that depends on the agent would not start on it";
            status = print(out, Health.CRITICAL, count + meaning);
        }
        for (FitReport.Row row : rows) {
            out.printf("%-20s%s%n", row.feature(), row.lack().isEmpty() ? "fits" : "off: " + Ascii.escape(row.lack()));
        }
        return status;
    }

    private static int print(PrintStream out, Health health, String text) {
        out.print(Table.verdict(health, text));
        return health.exitStatus;
    }
}
