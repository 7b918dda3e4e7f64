package io.tollgate.demo;

import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Path;
import javax.management.JMException;

/**
 * Runs the load on one broker, in a JVM of its own. {@link DemoMain} starts it with the arguments
 * {@code BROKER KAFKA full|quick RAW_SECONDS NEEDED WANTED RESULT [live]}. The broker's data stay
 * next to RESULT, in {@code BROKER-data}.
 */
final class RunMain {
    static final String STOCK = "stock";
    static final String GUARDED = "guarded";

    private RunMain() {}

    public static void main(String[] arguments) throws InterruptedException {
        String which = arguments[0];
        Scenario scenario = (arguments[2].equals("quick") ? Scenario.inShort() : Scenario.inFull())
                .withRawS(Integer.parseInt(arguments[3]));
        Goal goal = new Goal(Long.parseLong(arguments[4]), Long.parseLong(arguments[5]));
        Progress progress = new Progress(System.out, arguments.length > 7);
        Watch.endWithParent();
        Watch.sayWhenInterrupted("demo: interrupted; ending the broker");
        int code = 0;
        try {
            Path resultFile = Path.of(arguments[6]);
            BrokerBuilder builder =
                    broker(which, arguments[1], scenario).keptData(resultFile.resolveSibling(which + "-data"));
            String title = which.equals(STOCK) ? "1 of 2, stock broker" : "2 of 2, with Tollgate";
            RunResult result = BrokerRun.run(title, scenario, goal, builder, which.equals(GUARDED), progress);
            progress.say("  " + title + ": " + result.outcome());
            Report.writeRun(resultFile, result);
        } catch (IOException | JMException | IllegalStateException e) {
            System.err.println("demo: " + e.getMessage());
            code = 1;
        }
        Watch.finished();
        System.exit(code);
    }

    private static BrokerBuilder broker(String which, String kafka, Scenario scenario) {
        // Kafka's start script does not set this flag either.
        BrokerBuilder builder =
                BrokerProcess.builder("demo-" + which).kafka(kafka).jvmArgument("-XX:-ExitOnOutOfMemoryError");
        // The short demo saves time with a JVM that starts sooner, at the cost of its latencies.
        if (!scenario.quick()) {
            builder.asInProduction();
        }
        return which.equals(STOCK) ? builder : builder.agent(BuildTree.agentJar());
    }
}
