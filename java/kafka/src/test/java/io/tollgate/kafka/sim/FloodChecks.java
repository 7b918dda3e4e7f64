package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.FloodedBroker.CEILING;
import static io.tollgate.kafka.sim.FloodedBroker.HEADROOM;
import static io.tollgate.kafka.sim.FloodedBroker.REFUSAL_THRESHOLD;
import static io.tollgate.kafka.sim.FloodedBroker.SLACK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks the promises of docs/heap.md during one {@link FloodRun}: no entry is lost, the state is
 * bounded, each refusal has a cause, and metrics and log messages tell the truth. It measures the
 * fake logs, and asks {@link FloodExcuses} before it fails. Sizes without a unit are in budgets.
 */
final class FloodChecks {
    /** The most packed entries that stay in the heap while they can move. */
    private static final double PACKED = 0.5;
    /** The plan follows each kind of state in steps of a 64th. */
    static final double STALE = 4.0 / 64;
    /** One in this number of producers is looked up at the end. */
    private static final int LOOKUP_INTERVAL = 61;

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final FloodExcuses excuses;

    /** The latest step in which a refusal had a cause. */
    private long refusalCauseStep = Long.MIN_VALUE;
    /** The latest step in which the state was within the stock limit. */
    private long withinStockStep;

    /** The maximum of the transaction state in each step so far, in bytes. */
    private final NavigableMap<Long, Long> transactionBytesByStep = new TreeMap<>();

    private long storedBeforeStep;

    // Since the latest startup:
    private int linesBefore;
    private long observedRefusals;

    FloodChecks(FloodedBroker flooded, FloodExcuses excuses) {
        this.flooded = flooded;
        this.excuses = excuses;
        scenario = flooded.scenario;
        broker = flooded.broker;
        broker.afterRefusal = this::checkThatRefusalHasCause;
    }

    /** Checks the counters before a restart resets them. */
    void beforeRestart() {
        checkCountersAndLogMessages();
        linesBefore = flooded.lines.soFar().size();
        observedRefusals = 0;
    }

    /** Runs a step in another mode than enforce, which must not refuse. */
    void checkStepInPause(Runnable step) {
        long refused = broker.refused();
        long counted = broker.jmx("HeapRefusals");
        step.run();
        assertEquals(refused, broker.refused(), "refusals in a pause");
        observedRefusals += broker.jmx("HeapRefusals") - counted;
    }

    /** Lets the log copy these records, and checks the bound on the state meanwhile. */
    void catchUp(FakeLog log, List<PackedEntry> records) {
        broker.afterArrivals = this::checkThatTheCopyIsBounded;
        broker.catchUp(log, records);
        broker.afterArrivals = () -> {};
    }

    /** The end of the step would be too late: the next tick hides the peak. */
    private void checkThatTheCopyIsBounded() {
        double state = flooded.state();
        double max = Math.max(Bound.BUDGETS, flooded.pinned() + 4 * SLACK);
        if (state > max) {
            excuses.use(
                    FloodExcuse.PACKED_WITHIN_STOCK_LIMIT,
                    excuses.isPackedWithinStockLimit(state),
                    "a copy has brought the state to " + state + " budgets");
        }
    }

    /** Records the transaction state of this step, and whether a refusal would have a cause. */
    void noteCauseOfRefusals() {
        long transactionBytes = broker.transactionBytes();
        transactionBytesByStep.merge(flooded.step, transactionBytes, Math::max);
        if (flooded.beyondStockLimit(transactionBytes) <= STALE) {
            withinStockStep = flooded.step;
        }
        double packed = flooded.packed();
        double ofFailover = (broker.transactionBytesAfterFailover() - transactionBytes) / flooded.budgetBytes;
        double pinned = flooded.pinned() + ofFailover + (isRecent(withinStockStep) ? packed : 0);
        double refusalThreshold = flooded.isHeapFull() ? 1 : REFUSAL_THRESHOLD;
        double part = Math.max(SLACK, Math.min(1, refusalThreshold - flooded.pinned() - ofFailover) / 2);
        if (pinned >= refusalThreshold - STALE || flooded.mayBeBlocked() && packed > part - STALE) {
            refusalCauseStep = flooded.step;
        }
    }

    /** Whether the background thread may have counted the state for the last time in this step. */
    private boolean isRecent(long step) {
        return step >= flooded.step - flooded.stepsInTick();
    }

    private void checkThatRefusalHasCause() {
        boolean isSpared = scenario.leaksOnlyEntries() && !flooded.mayBeBlocked() && !flooded.isHeapFull();
        assertFalse(isSpared, "a leak of entries is refused while the disk works");
        noteCauseOfRefusals();
        assertTrue(isRecent(refusalCauseStep), "a refusal below the refusal threshold");
    }

    /** Entries move to disk only beyond the stock limit. */
    void checkThatMovingHasCause() {
        long stored = broker.stored();
        if (stored > storedBeforeStep) {
            long transactionBytes = Collections.max(transactionBytesByStep
                    .tailMap(flooded.step - flooded.stepsInTick())
                    .values());
            assertTrue(flooded.beyondStockLimit(transactionBytes) > -STALE, "entries move within the stock limit");
        }
        storedBeforeStep = stored;
    }

    void checkThatNothingIsLost() {
        assertEquals(0, broker.missing(), "lost entries");
    }

    /** The log has the producers of its records, each once. A lookup finds the latest record. */
    static void checkEachEntry(FakeLog log) {
        Map<Long, PackedEntry> latest = new HashMap<>();
        log.records.forEach(record -> latest.put(record.producerId(), record));
        assertEquals(latest.size(), log.entries(), "entries of " + log.topic());
        assertTrue(log.producerIds().equals(latest.keySet()), log.topic() + " has other producers than its records");
        latest.forEach((id, record) -> {
            if (id % LOOKUP_INTERVAL == 0) {
                synchronized (log) {
                    assertEquals(record, log.producers().get(id), "the entry of a retry");
                }
            }
        });
    }

    /** The directory fails loudly, and only if neither the disk nor the heap takes more entries. */
    void checkTheFailure() {
        excuses.useForBlockedStore("the log directory has failed");
        assertTrue(flooded.diskWorksSinceMs >= flooded.nowMs(), "the log directory fails while the disk works");
        // Only a tick notices that the coordinator has ended some state.
        long endedBytes = transactionBytesByStep.tailMap(flooded.step - flooded.stepsInTick()).values().stream()
                .reduce(0L, (most, bytes) -> Math.max(most, bytes - broker.transactionBytes()));
        double stuckBytes = (flooded.pinned() + flooded.packed()) * flooded.budgetBytes + endedBytes;
        assertTrue(
                stuckBytes >= broker.probe().planner().policy().loadLimits().ceiling(),
                "the log directory fails below the ceiling");
        assertTrue(count("Tollgate fails the log directory") > 0, "a log message about the failure");
        checkThatNothingIsLost();
    }

    /** An alert relies on HeapStep, also after a pause in which the step was only announced. */
    void checkThatTheStepWasTaken() {
        assertTrue(broker.probe().steps().highest() == 0 || broker.refused() > 0, "HeapStep without a refusal");
    }

    void checkBounds() {
        double transactions = broker.transactionBytes() / flooded.budgetBytes;
        if (transactions > CEILING) {
            excuses.use(
                    FloodExcuse.INHERITED_STATE_BEYOND_CEILING,
                    transactions <= excuses.headroomBegins() + HEADROOM,
                    "the transaction state has " + transactions + " budgets");
        }
        if (flooded.state() > Bound.BUDGETS) {
            excuses.useForState(flooded.state());
        }
        checkThatFailoverFits();
    }

    void checkThatTheTickHasMoved() {
        boolean canMove = !flooded.mayBeBlocked() && flooded.beyondStockLimit(broker.transactionBytes()) > STALE;
        assertTrue(!canMove || flooded.packed() <= PACKED + STALE, "a tick has left too many packed entries");
    }

    /** A lone broker loads what each coordinator has admitted from its part of the headroom. */
    private void checkThatFailoverFits() {
        double transactions = broker.transactionBytesAfterFailover() / flooded.budgetBytes;
        if (transactions > excuses.headroomBegins() + HEADROOM) {
            double headrooms = HEADROOM * scenario.onLoneBroker() / scenario.maxReplicas();
            excuses.use(
                    FloodExcuse.VERY_UNEVEN_RACKS,
                    transactions <= excuses.headroomBegins() + headrooms,
                    "a failover would bring " + transactions + " budgets");
        } else if (transactions > CEILING) {
            excuses.needed.add(FloodExcuse.INHERITED_STATE_BEYOND_CEILING);
        }
    }

    void checkCountersAndLogMessages() {
        assertEquals(broker.refused() + observedRefusals, broker.jmx("HeapRefusals"), "HeapRefusals");
        assertEquals(broker.refused(), broker.jmx("RefusedForHeap"), "RefusedForHeap");
        assertEquals(0, broker.jmx("Forgotten"), "Forgotten");
        assertEquals(broker.refused() > 0, count("Tollgate refuses new producers") > 0, "a log message about refusals");
        assertTrue(
                broker.stored() == 0 || linesBefore > 0 || count("Tollgate moves producers to disk") > 0,
                "a log message about the store");
        boolean isBlocked = broker.jmx("StoreBlocked") == 1;
        assertTrue(!isBlocked || flooded.mayBeBlocked(), "StoreBlocked while the disk works");
        assertTrue(!isBlocked || count("Tollgate cannot move producers") > 0, "a log message about the disk");
        assertEquals(0, broker.jmx("Faults"), "Faults");
    }

    /**
     * When Kafka has let the floods' state expire, each step has ended, and the log has said so.
     */
    void checkThatAllEnds(List<Flooder> flooders) {
        broker.machine.liveBytes = 0;
        long lifeMs = scenario.ms(scenario.transactionalIdWindows());
        broker.logs.forEach(log -> log.expirationMs = lifeMs);
        for (long leftMs = lifeMs + scenario.ms(scenario.transactionWindows() + 2);
                leftMs > 0;
                leftMs -= scenario.windowMs() / 4) {
            broker.advance(scenario.windowMs() / 4);
            broker.expire();
        }
        for (String attribute : List.of("HeapStep", "StoredEntries", "StoreBytes", "StoreBlocked")) {
            assertEquals(0, broker.jmx(attribute), attribute);
        }
        for (String what : List.of("moves producers to disk", "refuses new producers")) {
            assertEquals(count("Tollgate " + what), count("Tollgate no longer " + what), what);
        }
        for (Flooder flooder : flooders) {
            assertTrue(flooder.sendOne(Sender.of(flooder.user(0), 0), false), flooder.flood + " is still refused");
        }
    }

    private long count(String beginning) {
        return flooded.lines.soFar().stream()
                .skip(linesBefore)
                .filter(line -> line.startsWith(beginning))
                .count();
    }
}
