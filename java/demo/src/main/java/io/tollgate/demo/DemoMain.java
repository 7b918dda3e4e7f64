package io.tollgate.demo;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The demo: puts the same load on a stock broker and on one with the agent. They run one after the
 * other, so that neither takes CPU time from the other. Each run has a JVM of its own
 * ({@link RunMain}), so that both start with cold clients.
 */
public final class DemoMain {
    /**
     * The guarded broker's flood may take so many times as long: the machine may be busier then.
     */
    private static final int PATIENCE = 2;

    private static final String HELP = """
            usage: demo [--live] [DIRECTORY]

            Runs a stock Kafka broker and one with the Tollgate agent under the same load, one after the other.
            The agent gets no setting. Writes report.json and samples.json to DIRECTORY (default: target/demo at the
            top of the repository). The brokers' data stay there until the next run, in stock-data and guarded-data.

              --live   redraw the progress in place, for a terminal; default: a line every few seconds
              --help   print this text

            Environment:
              QUICK=1  take one minute instead of five: the stock broker does not fail, and nothing moves to disk

            Exit code: 0 if Tollgate did its work, also if this machine was too slow to fill the stock broker's heap
            within five minutes; 1 something failed (the output says what), 2 wrong usage, 130 interrupted.
            Everything listens on 127.0.0.1 only. However this process ends, its brokers end with it.
            Clients use further addresses of 127.0.0.0/8 if this machine has them.
            """;

    private final Path directory;
    private final boolean live;
    private final Scenario scenario;

    private DemoMain(Path directory, boolean live, Scenario scenario) {
        this.directory = directory;
        this.live = live;
        this.scenario = scenario;
    }

    public static void main(String[] arguments) throws InterruptedException {
        boolean live = false;
        Path directory = BuildTree.repository().resolve("target/demo");
        for (String argument : arguments) {
            if (argument.equals("--help")) {
                System.out.print(HELP);
                return;
            } else if (argument.equals("--live")) {
                live = true;
            } else if (argument.startsWith("-")) {
                System.err.println("unknown option " + argument + "\n\n" + HELP);
                System.exit(2);
            } else {
                directory = Path.of(argument);
            }
        }
        Watch.endWithParent();
        Scenario scenario = "1".equals(System.getenv("QUICK")) ? Scenario.inShort() : Scenario.inFull();
        int code;
        try {
            Files.createDirectories(directory);
            code = new DemoMain(directory, live, scenario).run();
        } catch (IOException | IllegalStateException e) {
            System.err.println("demo: " + e.getMessage());
            code = 1;
        }
        Watch.finished();
        System.exit(code);
    }

    /** @return the exit code */
    private int run() throws IOException, InterruptedException {
        Network network = Network.ofThisMachine();
        System.out.println(network.description);
        RunResult stock = run(RunMain.STOCK, scenario.rawS(), scenario.stockGoal());
        RunResult guarded = run(RunMain.GUARDED, PATIENCE * scenario.rawS(), scenario.guardedGoal(stock));
        Report.write(directory, BrokerBuilder.NEWEST, scenario, network, stock, guarded);
        System.out.println("\n" + Report.table(stock, guarded) + Report.survival(scenario, stock)
                + Report.warning(guarded) + Report.status(guarded));
        List<String> failures = Expectations.failures(scenario, network, stock, guarded);
        failures.forEach(failure -> System.err.println("demo: " + failure));
        return failures.isEmpty() ? 0 : 1;
    }

    private RunResult run(String broker, int rawS, Goal goal) throws IOException, InterruptedException {
        Path result = directory.resolve("run-" + broker + ".json");
        Files.deleteIfExists(result);
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                // On a busy machine, a full collection takes longer than JMX waits in the tests.
                "-Dsun.rmi.transport.tcp.responseTimeout=60000",
                "-Dsun.rmi.transport.tcp.handshakeTimeout=60000",
                "-Dtollgate.clients.log=" + directory.resolve("clients-" + broker + ".log"),
                "-cp",
                System.getProperty("java.class.path"),
                RunMain.class.getName(),
                broker,
                BrokerBuilder.NEWEST,
                scenario.quick() ? "quick" : "full",
                Integer.toString(rawS),
                Long.toString(goal.needed()),
                Long.toString(goal.wanted()),
                result.toString()));
        if (live) {
            command.add("live");
        }
        // The child process shares the terminal, so Ctrl-C reaches it, too.
        int code = new ProcessBuilder(command).inheritIO().start().waitFor();
        if (code != 0) {
            throw new IllegalStateException("the run on the " + broker + " broker ended with code " + code);
        }
        RunResult read = Report.readRun(result);
        Files.delete(result);
        return read;
    }
}
