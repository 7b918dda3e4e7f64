package io.tollgate.demo;

import io.tollgate.it.broker.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** What the demo must show on every machine. */
final class Expectations {
    /** How much the guarded heap may grow between two full collections, in budgets. */
    private static final double MOST_GROWTH = 2.5;

    private Expectations() {}

    /** @return one sentence for each expectation that failed */
    static List<String> failures(Scenario scenario, Network network, RunResult stock, RunResult guarded) {
        List<String> failures = new ArrayList<>();
        if (stock.producerIds() <= scenario.mostUnpacked()) {
            failures.add(format(
                    "the stock broker's producer IDs did not climb beyond the %,d that fit unpacked: %,d",
                    scenario.mostUnpacked(), stock.producerIds()));
        }
        if (stock.outcome() == Outcome.CRASHED) {
            failures.add("the stock broker crashed, but not because it was out of memory");
        }
        checkHeap(scenario, guarded, failures);
        String address = network == Network.ONE_ADDRESS ? Network.LOCALHOST : Network.OF_PODS;
        checkWarning(BrokerRun.FLOOD, List.of(", at " + address, "client.id \"" + Pods.PATTERN), guarded, failures);
        checkWarning(BrokerRun.PACKS, List.of(), guarded, failures);
        if (scenario.reachesDisk()) {
            checkWarning(BrokerRun.MOVES, List.of(Pods.PATTERN), guarded, failures);
        }
        checkStatus(scenario, guarded.afterFlood().status(), failures);
        checkFlood(scenario, stock, guarded, failures);
        checkClients(guarded, failures);
        checkRestart(guarded, failures);
        return failures;
    }

    private static void checkHeap(Scenario scenario, RunResult guarded, List<String> failures) {
        if (guarded.outcome() != Outcome.RUNNING) {
            failures.add("the guarded broker did not survive: " + guarded.outcome());
        }
        if (guarded.heapAfterGcMb() > guarded.heapAtStartMb() + MOST_GROWTH * scenario.budgetMb()) {
            failures.add(format(
                    "the guarded broker's heap grew too much: %.0f MB before the load, %.0f MB after it",
                    guarded.heapAtStartMb(), guarded.heapAfterGcMb()));
        }
    }

    private static void checkWarning(String start, List<String> pods, RunResult guarded, List<String> failures) {
        String line = guarded.warning()
                .lines()
                .filter(it -> it.contains(start))
                .findFirst()
                .orElse("");
        List<String> words = List.of(line.split("[^\\w.]+|\\.(\\s|$)"));
        if (!pods.stream().allMatch(line::contains) || !words.contains(BrokerRun.EVENTS)) {
            failures.add(format("no log line '%s' names the flood's pods and topic: %s", start, line));
        }
        if (Stream.of(BrokerRun.WELL_BEHAVED, Restarts.CLIENT_ID_PREFIX).anyMatch(line::contains)) {
            failures.add("the guarded broker's log blames a well-behaved client: " + line);
        }
    }

    private static void checkStatus(Scenario scenario, String status, List<String> failures) {
        String stage = scenario.reachesDisk() ? "keeps producers on disk" : "keeps producers packed";
        if (!Stream.of(stage, BrokerRun.EVENTS, Pods.PATTERN).allMatch(status::contains)) {
            failures.add(format("the command status lacks '%s', or the flood's topic and pods: %s", stage, status));
        }
    }

    private static void checkFlood(Scenario scenario, RunResult stock, RunResult guarded, List<String> failures) {
        long acknowledged = guarded.raw().accepted() * scenario.roguePartitions();
        if (guarded.producerIds() < stock.producerIds()) {
            failures.add(format(
                    "the guarded broker took only %,d producer IDs, and the stock one %,d",
                    guarded.producerIds(), stock.producerIds()));
        }
        if (guarded.producerIds() < acknowledged) {
            failures.add(format(
                    "the guarded broker has %,d producer IDs, but acknowledged %,d",
                    guarded.producerIds(), acknowledged));
        }
        if (guarded.raw().refused() > 0) {
            failures.add(format(
                    "%,d requests of the flood got an error from the guarded broker",
                    guarded.raw().refused()));
        }
        AfterFlood after = guarded.afterFlood();
        if (after.refused() > 0) {
            failures.add(format("the guarded broker refused %,d requests", after.refused()));
        }
        if (after.packedEntries() == 0) {
            failures.add("the guarded broker packed nothing");
        }
        if (scenario.reachesDisk() && after.storedEntries() == 0) {
            failures.add("the guarded broker moved nothing to disk");
        }
        if (!after.retryRecognised()) {
            failures.add("the guarded broker did not recognise a retry of the flood's first batch");
        }
    }

    private static void checkClients(RunResult guarded, List<String> failures) {
        WellBehaved.Totals client = guarded.wellBehaved();
        if (client.errors() > 0) {
            failures.add(format(
                    "the guarded broker's well-behaved client saw %,d errors, the last: %s",
                    client.errors(), guarded.lastError()));
        }
        if (client.acknowledged() != client.sent()) {
            failures.add(format(
                    "the guarded broker acknowledged %,d of its well-behaved client's %,d messages",
                    client.acknowledged(), client.sent()));
        }
        Restarts.Totals restarts = guarded.restarts();
        if (restarts.delivered() != restarts.started()) {
            failures.add(format(
                    "on the guarded broker %,d of the restarting service's %,d new producers delivered",
                    restarts.delivered(), restarts.started()));
        }
        if (guarded.retries() > 0) {
            failures.add(format(
                    "the guarded broker's well-behaved clients had to send %,d messages again", guarded.retries()));
        }
    }

    private static void checkRestart(RunResult guarded, List<String> failures) {
        BrokerRestart restart = guarded.afterRestart();
        if (restart == null) {
            return;
        }
        if (restart.stored() != guarded.acknowledged()) {
            failures.add(format(
                    "the restarted broker stores %,d messages of the well-behaved clients, but acknowledged %,d",
                    restart.stored(), guarded.acknowledged()));
        }
        if (!restart.retryRecognised()) {
            failures.add("the restarted broker did not recognise a retry of the flood's first batch");
        }
        if (restart.producerIds() < guarded.producerIds()) {
            failures.add(format(
                    "the restarted broker has only %,d of its %,d producer IDs",
                    restart.producerIds(), guarded.producerIds()));
        }
    }

    private static String format(String text, Object... values) {
        return String.format(Locale.ROOT, text, values);
    }
}
