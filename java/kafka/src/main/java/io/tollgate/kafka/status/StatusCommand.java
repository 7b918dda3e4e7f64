package io.tollgate.kafka.status;

import java.io.PrintStream;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The command line of the agent's jar. */
public final class StatusCommand {
    private StatusCommand() {}

    /** {@code Launcher} calls this by its name, and exits with the result. */
    public static int run(String[] arguments) throws InterruptedException {
        return run(List.of(arguments), ProcessHandle::allProcesses, System.out, System.err);
    }

    /** @param processes where to look for brokers, if the arguments name none */
    static int run(List<String> arguments, Supplier<Stream<ProcessHandle>> processes, PrintStream out, PrintStream err)
            throws InterruptedException {
        if (!arguments.isEmpty() && arguments.get(0).equals("check")) {
            return CheckCommand.run(arguments.subList(1, arguments.size()), out);
        }
        if (asksForHelp(arguments)) {
            out.print(Options.HELP);
            return Health.OK.exitStatus;
        }
        if (arguments.isEmpty() || !arguments.get(0).equals("status")) {
            out.print(Table.verdict(Health.UNKNOWN, "the first argument must be the command status or check"));
            err.print(Options.HELP);
            return Health.UNKNOWN.exitStatus;
        }
        Options options;
        try {
            options = Options.parse(arguments.subList(1, arguments.size()));
        } catch (IllegalArgumentException e) {
            // A monitor shows only the standard output, and a program that wants JSON reads only
            // that.
            boolean wantsJson = arguments.stream().anyMatch(word -> word.matches("(--)?json"));
            (wantsJson ? err : out).print(Table.verdict(Health.UNKNOWN, e.getMessage() + ". See --help."));
            return Health.UNKNOWN.exitStatus;
        }
        options.login().applyTlsSettings();
        List<? extends Target> targets =
                options.targets().isEmpty() ? LocalJvm.brokersAmong(processes.get()) : options.targets();
        List<Row> rows = targets.isEmpty() ? List.of(noLocalBroker()) : Survey.of(targets, options.timeoutSeconds());
        out.print(options.json() ? Json.of(rows) : Table.of(rows));
        out.flush();
        return Health.worstOf(rows).exitStatus;
    }

    /** Help ends with the status of "ok". So -h counts only alone, where it is no mistyped -H. */
    private static boolean asksForHelp(List<String> arguments) {
        return arguments.contains("--help") || String.join(" ", arguments).matches("(status )?(-h|help)");
    }

    private static Row noLocalBroker() {
        String advice = "Give the broker's JMX address as HOST:PORT, or its process ID with --pid.";
        return Row.unreachable("local", new Unreachable("found no JVM that runs kafka.Kafka", advice));
    }
}
