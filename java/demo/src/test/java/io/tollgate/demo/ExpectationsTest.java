package io.tollgate.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.broker.Outcome;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RogueProducers;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ExpectationsTest {
    private static final Scenario FULL = Scenario.inFull();
    private static final Scenario SHORT = Scenario.inShort();
    private static final Network MANY = Network.MANY_ADDRESSES;
    private static final String FLOOD = "topic events. user a, at 127.1.0.7 client.id \"checkout-{pod}\".";
    private static final RunResult FAILED = stock(Outcome.OUT_OF_MEMORY, 300_000, 125);

    /** A run of the guarded broker that meets all expectations, until a test changes it. */
    private static final class Run {
        Outcome outcome = Outcome.RUNNING;
        long producerIds = 900_000;
        double heapMb = 80;
        long refused;
        long packed = 850_000;
        long stored = 100_000;
        boolean recognised = true;
        long floodAccepted = 2_000;
        long floodErrors;
        long sent = 9_000;
        long errors;
        long retries;
        int started = 70;
        long retriesOfService;
        String flood = "Tollgate sees a flood: " + FLOOD;
        String packs = "Tollgate packs producers: " + FLOOD;
        String moves = "Tollgate moves producers to disk: " + FLOOD;
        String status = "keeps producers on disk, topic: events, client: \"checkout-{pod}\"";
        BrokerRestart afterRestart = new BrokerRestart(900_000, 9_070, true);

        RunResult result() {
            return new RunResult(
                    outcome,
                    outcome != Outcome.CRASHED,
                    producerIds,
                    heapMb,
                    36,
                    new AfterFlood(refused, packed, 5 * (packed - stored), stored, 5 * stored, recognised, status),
                    100,
                    outcome == Outcome.RUNNING ? null : 90.0,
                    50,
                    new WellBehaved.Totals(sent, 9_000, errors, retries, 1, 2),
                    "org.Example: why",
                    new Restarts.Totals(started, 70, retriesOfService, 90L, 200L),
                    new RogueProducers.Totals(300, 100, 200),
                    new Flood.Totals(floodAccepted + floodErrors, floodAccepted, floodErrors, 4),
                    packs + "\n" + flood + "\n" + moves,
                    afterRestart,
                    List.of(),
                    List.of());
        }
    }

    private static RunResult stock(Outcome outcome, long producerIds, double heapMb) {
        Run run = new Run();
        run.outcome = outcome;
        run.producerIds = producerIds;
        run.heapMb = heapMb;
        return run.result();
    }

    private static Run onlyPacked() {
        Run run = new Run();
        run.stored = 0;
        run.moves = "";
        run.status = run.status.replace("on disk", "packed");
        return run;
    }

    private static void assertOneFailure(String expected, List<String> failures) {
        assertEquals(1, failures.size(), failures::toString);
        assertTrue(failures.get(0).contains(expected), failures::toString);
    }

    private static void assertGuardedFails(String expected, Consumer<Run> change) {
        Run run = new Run();
        change.accept(run);
        assertOneFailure(expected, Expectations.failures(FULL, MANY, FAILED, run.result()));
    }

    @Test
    void aFailedStockBrokerAndABoundedGuardedOneMeetAllExpectations() {
        assertEquals(List.of(), Expectations.failures(FULL, MANY, FAILED, new Run().result()));
    }

    @Test
    void theStatusMustNameTheFlood() {
        assertGuardedFails("the command status", run -> run.status = run.status.replace("checkout", "billing"));
        assertGuardedFails("the command status", run -> run.status = run.status.replace("on disk", "packed"));
    }

    @Test
    void aStockBrokerThatSurvivesIsNoErrorButTheFullDemoSaysHowFarTheFloodCame() {
        RunResult survived = stock(Outcome.RUNNING, 300_000, 100);
        assertEquals(List.of(), Expectations.failures(FULL, MANY, survived, new Run().result()));
        String text = Report.survival(FULL, survived);
        assertTrue(
                text.contains("still answered after 50 s")
                        && text.contains("300,000")
                        && text.contains("100 of 128 MB"),
                text);
        assertEquals("", Report.survival(FULL, FAILED));
        assertEquals("", Report.survival(SHORT, survived));
    }

    @Test
    void theStockBrokersCountMustClimbBeyondWhatFitsUnpacked() {
        RunResult calm = stock(Outcome.RUNNING, 190_650, 90);
        assertOneFailure(
                "did not climb beyond",
                Expectations.failures(SHORT, MANY, calm, onlyPacked().result()));
        assertOneFailure("did not climb beyond", Expectations.failures(FULL, MANY, calm, new Run().result()));
    }

    @Test
    void aStockBrokerThatCrashesForAnotherReasonIsAnError() {
        assertOneFailure(
                "crashed", Expectations.failures(FULL, MANY, stock(Outcome.CRASHED, 600_000, 150), new Run().result()));
    }

    @Test
    void theGuardedBrokerMustBoundItsHeapByPackingAndMovingToDisk() {
        assertGuardedFails("did not survive", run -> run.outcome = Outcome.CRASHED);
        assertGuardedFails("grew too much", run -> run.heapMb = 117);
        assertGuardedFails("packed nothing", run -> run.packed = 0);
        assertGuardedFails("moved nothing to disk", run -> run.stored = 0);
    }

    @Test
    void itMustTakeTheWholeFloodAndLoseNothing() {
        assertGuardedFails("took only 299,999", run -> run.producerIds = 299_999);
        assertGuardedFails("but acknowledged 900,100", run -> run.floodAccepted = 9_001);
        assertGuardedFails("1 requests of the flood got an error", run -> run.floodErrors = 1);
        assertGuardedFails("refused 1 requests", run -> run.refused = 1);
        assertGuardedFails("guarded broker did not recognise", run -> run.recognised = false);
    }

    @Test
    void itsFloodGoesOnUntilProducerIdsAreOnDisk() {
        assertFalse(FULL.guardedGoal(FAILED).isReached(1_000_000, false));
        assertTrue(FULL.guardedGoal(FAILED).isReached(1_000_001, false));
    }

    @Test
    void theShortFloodShowsALeakInEachPodAndOnlyPacks() {
        assertFalse(SHORT.guardedGoal(FAILED).isReached(1_000_000, true));
        assertTrue(SHORT.guardedGoal(FAILED).isReached(1_000_001, false));
        assertEquals(
                List.of(),
                Expectations.failures(SHORT, MANY, FAILED, onlyPacked().result()));
        assertEquals(
                3,
                Expectations.failures(FULL, MANY, FAILED, onlyPacked().result()).size());
    }

    @Test
    void onASlowMachineAFloodGoesOnUntilItMeetsTheExpectations() {
        assertFalse(FULL.stockGoal().isReached(190_650, true));
        assertTrue(FULL.stockGoal().isReached(190_651, true));
        assertFalse(FULL.stockGoal().isReached(190_651, false));
        assertFalse(FULL.guardedGoal(FAILED).isReached(0, true));
        assertTrue(FULL.guardedGoal(FAILED).isReached(1, true));
    }

    @Test
    void itsLogMustNameTheFlood() {
        assertGuardedFails("no log line 'Tollgate packs", run -> run.packs = "");
        assertGuardedFails("no log line 'Tollgate moves", run -> run.moves = "");
        assertGuardedFails("no log line", run -> run.flood = run.flood.replace("127.1.0.7", "127.0.0.2"));
        assertGuardedFails("no log line 'Tollgate sees", run -> run.flood = "");
        assertGuardedFails("no log line", run -> run.moves = run.moves.replace("checkout-{pod}", "checkout-7d"));
        assertGuardedFails("blames", run -> run.moves += ", 2 % from 127.0.0.2 client.id \"well-behaved-*\"");
        assertGuardedFails("no log line", run -> run.moves = run.moves.replace("events", "orders"));
    }

    @Test
    void withOneAddressItsLogMustStillNameThePods() {
        Run run = new Run();
        run.flood = run.flood.replace("127.1.0.7", "127.0.0.1");
        assertEquals(List.of(), Expectations.failures(FULL, Network.ONE_ADDRESS, FAILED, run.result()));
        assertEquals(1, Expectations.failures(FULL, MANY, FAILED, run.result()).size());
        run.moves = run.moves.replace("checkout-{pod}", "producer-*");
        assertOneFailure("no log line", Expectations.failures(FULL, Network.ONE_ADDRESS, FAILED, run.result()));
    }

    @Test
    void itsWellBehavedClientsMustNoticeNothing() {
        assertGuardedFails("9,000 of its well-behaved client's 9,001", run -> run.sent++);
        assertGuardedFails("1 errors, the last: org.Example: why", run -> run.errors = 1);
        assertGuardedFails("70 of the restarting service's 71", run -> run.started++);
        assertGuardedFails("2 messages again", run -> run.retries = 2);
        assertGuardedFails("3 messages again", run -> run.retriesOfService = 3);
    }

    @Test
    void itsRestartMustLoseNothingAndNoMessageMayBeStoredTwice() {
        assertGuardedFails("stores 9,069", run -> run.afterRestart = new BrokerRestart(900_000, 9_069, true));
        assertGuardedFails("stores 9,071", run -> run.afterRestart = new BrokerRestart(900_000, 9_071, true));
        assertGuardedFails("only 899,999", run -> run.afterRestart = new BrokerRestart(899_999, 9_070, true));
        assertGuardedFails(
                "restarted broker did not recognise",
                run -> run.afterRestart = new BrokerRestart(900_000, 9_070, false));
    }
}
