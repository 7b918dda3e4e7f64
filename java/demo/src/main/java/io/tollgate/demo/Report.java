package io.tollgate.demo;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RogueProducers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Writes the demo's files and its table. */
final class Report {
    private static final double MIB = 1 << 20;
    private static final ObjectMapper JSON = new ObjectMapper()
            .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .enable(SerializationFeature.INDENT_OUTPUT);

    /** {@code report.json}. */
    record Results(String kafkaVersion, Stock stock, Guarded guarded, Client stockWellBehaved) {}

    record Stock(String outcome, boolean processRuns, long producerIds, double heapAfterGcMb) {}

    record Guarded(
            String outcome,
            long producerIds,
            double heapAfterGcMb,
            long refused,
            long packedEntries,
            long packedBytes,
            long storedEntries,
            long storeBytes,
            boolean retryRecognised,
            Client wellBehaved,
            String warning,
            BrokerRestart afterRestart) {}

    record Client(long sent, long acknowledged, long errors, long retries, Double p50Ms, Double p99Ms) {}

    /** {@code samples.json}: how the demo measured, and all readings. */
    record Series(
            String kafkaVersion,
            String javaVersion,
            int processors,
            boolean oneAddress,
            Scenario load,
            long budgetEntries,
            Broker stock,
            Broker guarded) {}

    record Broker(
            double heapAtStartMb,
            Double endedAtS,
            double rawS,
            Restarts.Totals restarts,
            RogueProducers.Totals rogueProducers,
            Flood.Totals raw,
            List<RunResult.Phase> phases,
            List<Sample> samples) {}

    private Report() {}

    /** Hands the result of a run to {@link DemoMain}, which compares both. */
    static void writeRun(Path file, RunResult result) throws IOException {
        JSON.writeValue(file.toFile(), result);
    }

    static RunResult readRun(Path file) throws IOException {
        return JSON.readValue(file.toFile(), RunResult.class);
    }

    static void write(
            Path directory, String kafkaVersion, Scenario load, Network network, RunResult stock, RunResult guarded)
            throws IOException {
        JSON.writeValue(
                directory.resolve("report.json").toFile(),
                new Results(
                        kafkaVersion,
                        new Stock(
                                stock.outcome().toString(),
                                stock.processRuns(),
                                stock.producerIds(),
                                stock.heapAfterGcMb()),
                        new Guarded(
                                guarded.outcome().toString(),
                                guarded.producerIds(),
                                guarded.heapAfterGcMb(),
                                guarded.afterFlood().refused(),
                                guarded.afterFlood().packedEntries(),
                                guarded.afterFlood().packedBytes(),
                                guarded.afterFlood().storedEntries(),
                                guarded.afterFlood().storeBytes(),
                                guarded.afterFlood().retryRecognised(),
                                client(guarded.wellBehaved()),
                                guarded.warning(),
                                guarded.afterRestart()),
                        client(stock.wellBehaved())));
        JSON.writeValue(
                directory.resolve("samples.json").toFile(),
                new Series(
                        kafkaVersion,
                        System.getProperty("java.version"),
                        Runtime.getRuntime().availableProcessors(),
                        network == Network.ONE_ADDRESS,
                        load,
                        load.budgetEntries(),
                        broker(stock),
                        broker(guarded)));
    }

    private static Client client(WellBehaved.Totals totals) {
        return new Client(
                totals.sent(),
                totals.acknowledged(),
                totals.errors(),
                totals.retries(),
                number(totals.p50Ms()),
                number(totals.p99Ms()));
    }

    private static Double number(double value) {
        return Double.isNaN(value) ? null : (Double) (Math.round(value * 1_000) / 1_000.0);
    }

    private static Broker broker(RunResult run) {
        return new Broker(
                run.heapAtStartMb(),
                run.endedAtS(),
                run.rawS(),
                run.restarts(),
                run.rogueProducers(),
                run.raw(),
                run.phases(),
                run.samples());
    }

    /** @return how far the flood came, if the stock broker survived it; otherwise an empty text */
    static String survival(Scenario load, RunResult stock) {
        return load.quick() || stock.endedAtS() != null
                ? ""
                : String.format(
                        Locale.ROOT,
                        "The stock broker still answered after %.0f s of the flood:"
                                + " %,d producer IDs took %.0f of %d MB of heap.%n"
                                + "On a faster machine, or with less other work, the flood fills the heap.%n",
                        stock.rawS(),
                        stock.producerIds(),
                        stock.heapAfterGcMb(),
                        load.heapMb());
    }

    /** @return what the agent logged about the flood; an empty text if it logged nothing */
    static String warning(RunResult guarded) {
        return guarded.warning().isEmpty()
                ? ""
                : String.format(
                        "%nThe log of the broker with Tollgate says:%n%s",
                        guarded.warning().indent(2));
    }

    /**
     * @return what the command status said after the flood; an empty text if the broker had failed
     */
    static String status(RunResult guarded) {
        String status = guarded.afterFlood().status();
        return status.isEmpty()
                ? ""
                : String.format(
                        "%nAfter the flood, `java -jar tollgate-kafka-agent.jar status` says:%n%s", status.indent(2));
    }

    static String table(RunResult stock, RunResult guarded) {
        StringBuilder table = new StringBuilder();
        row(table, "", "stock", "with Tollgate");
        row(table, "broker", outcome(stock), outcome(guarded));
        row(
                table,
                "its process at the end",
                stock.processRuns() ? "still runs" : "ended",
                guarded.processRuns() ? "still runs" : "ended");
        row(table, "producer IDs held (all partitions)", count(stock.producerIds()), count(guarded.producerIds()));
        row(
                table,
                "heap after GC, before the load",
                megabytes(stock.heapAtStartMb()),
                megabytes(guarded.heapAtStartMb()));
        row(table, "heap after GC, at the end", megabytes(stock.heapAfterGcMb()), megabytes(guarded.heapAfterGcMb()));
        row(table, "raw flood lasted", seconds(stock.rawS()), seconds(guarded.rawS()));
        AfterFlood after = guarded.afterFlood();
        row(table, "producer IDs packed", "-", count(after.packedEntries()));
        row(table, "heap that they take", "-", megabytes(after.packedBytes() / MIB));
        row(table, "packed producer IDs on disk", "-", count(after.storedEntries()));
        row(table, "disk space that they take", "-", megabytes(after.storeBytes() / MIB));
        row(table, "requests refused for the heap", "-", count(after.refused()));
        row(table, "retry of the flood's first batch", "-", retry(after.retryRecognised()));
        row(
                table,
                "well-behaved: sent",
                count(stock.wellBehaved().sent()),
                count(guarded.wellBehaved().sent()));
        row(
                table,
                "well-behaved: acknowledged",
                count(stock.wellBehaved().acknowledged()),
                count(guarded.wellBehaved().acknowledged()));
        row(
                table,
                "well-behaved: errors",
                count(stock.wellBehaved().errors()),
                count(guarded.wellBehaved().errors()));
        row(
                table,
                "well-behaved: sent again",
                count(stock.wellBehaved().retries()),
                count(guarded.wellBehaved().retries()));
        row(
                table,
                "well-behaved: p50",
                milliseconds(stock.wellBehaved().p50Ms()),
                milliseconds(guarded.wellBehaved().p50Ms()));
        row(
                table,
                "well-behaved: p99",
                milliseconds(stock.wellBehaved().p99Ms()),
                milliseconds(guarded.wellBehaved().p99Ms()));
        row(table, "restarting service: delivered", delivered(stock.restarts()), delivered(guarded.restarts()));
        row(
                table,
                "restarting service: sent again",
                count(stock.restarts().retries()),
                count(guarded.restarts().retries()));
        row(
                table,
                "restarting service: median",
                milliseconds(stock.restarts().medianMs()),
                milliseconds(guarded.restarts().medianMs()));
        row(
                table,
                "restarting service: slowest",
                milliseconds(stock.restarts().slowestMs()),
                milliseconds(guarded.restarts().slowestMs()));
        if (guarded.afterRestart() != null) {
            row(
                    table,
                    "broker restarted: producer IDs",
                    "-",
                    count(guarded.afterRestart().producerIds()));
            row(
                    table,
                    "broker restarted: messages stored",
                    "-",
                    count(guarded.afterRestart().stored()) + " of " + count(guarded.acknowledged()));
            row(
                    table,
                    "broker restarted: the same retry",
                    "-",
                    retry(guarded.afterRestart().retryRecognised()));
        }
        return table.toString();
    }

    private static void row(StringBuilder table, String what, String stock, String guarded) {
        table.append(String.format("  %-36s %22s %18s%n", what, stock, guarded));
    }

    private static String outcome(RunResult run) {
        return run.endedAtS() == null
                ? run.outcome().toString()
                : String.format(Locale.ROOT, "%s at %.0f s", run.outcome(), run.endedAtS());
    }

    private static String retry(boolean recognised) {
        return recognised ? "recognised" : "not recognised";
    }

    private static String count(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    private static String delivered(Restarts.Totals restarts) {
        return String.format(Locale.ROOT, "%,d of %,d", restarts.delivered(), restarts.started());
    }

    private static String milliseconds(Long value) {
        return value == null ? "-" : String.format(Locale.ROOT, "%,d ms", value);
    }

    private static String megabytes(double value) {
        return String.format(Locale.ROOT, "%.1f MB", value);
    }

    private static String seconds(double value) {
        return String.format(Locale.ROOT, "%.0f s", value);
    }

    private static String milliseconds(double value) {
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, "%.2f ms", value);
    }
}
