package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the heap's budget changes in the guard's decision on a produce request. */
class GuardHeapTest extends ProduceRig {
    private static final long OLD = 1;
    private static final long NEW = 1_000_000;

    private final FakeMachine machine = new FakeMachine();
    private final HeapBudget budget = machine.budget();

    /** Its startup finds too many producers in the topic, so it moves the first ones to disk. */
    private void startAfterAFlood() throws Exception {
        broker.properties.put("log.cleaner.enable", "false");
        Settings settings = Settings.read(broker.properties);
        guard = new Guard(broker, settings.engine(), settings, new LiveQuotas(), machine.oldProducers, budget, machine);
        FakeLog log = new FakeLog("t");
        for (long id = 0; id < 3 * FakeMachine.BUDGET; id++) {
            log.append(id, 0);
            budget.events().added(log.in(budget), id);
        }
        assertTrue(log.has(OLD) && log.stored() > FakeMachine.BUDGET);
        log.open(budget);
    }

    /** Floods a broker whose disk is full, and returns the first producer ID that was refused. */
    private long flood() throws Exception {
        machine.freeBytes = () -> 0;
        FakeLog followed = new FakeLog("followed");
        broker.logDirectory = followed.disk();
        followed.open(budget);
        synchronized (followed) {
            for (long id = 3 * NEW; id < 3 * NEW + FakeMachine.BUDGET; id++) {
                followed.append(id, 0);
                budget.events().added(followed.in(budget), id);
            }
        }
        for (long id = NEW; id < NEW + FakeMachine.BUDGET; id++) {
            long admitted = total("Admitted");
            if (!passes(request(batch(0, id, 0), batch(1, id, 0), batch(2, id, 0)))) {
                assertEquals(admitted, total("Admitted"), "a refused ID does not become known");
                return id;
            }
        }
        throw new AssertionError("three budgets have passed");
    }

    @Test
    void an_old_producer_comes_back_without_a_charge_if_its_user_may_write_to_its_topic() throws Exception {
        broker.properties.put(Setting.RATE.key, "1");
        startAfterAFlood();
        assertTrue(passes(request(batch(0, NEW, 0))));
        assertTrue(passes(request(batch(0, OLD, 57))));
        assertTrue(passes(request(new Batch("other", 0, OLD + 1, 0, 1))));
        broker.forbidden.add("t");
        assertFalse(passes(request(new Batch("other", 0, OLD + 2, 0, 1))));
        assertEquals(1, total("Admitted"));
    }

    @Test
    void an_old_producer_keeps_its_pass_in_a_kafka_that_the_budget_does_not_fit() throws Exception {
        broker.properties.put(Setting.RATE.key, "1");
        Settings settings = Settings.read(broker.properties);
        guard = new Guard(broker, settings.engine(), settings, new LiveQuotas(), machine.oldProducers, budget, null);
        machine.oldProducers.addedWithoutBudget(this, "other", false, OLD);
        assertTrue(passes(request(batch(0, NEW, 0))));
        assertFalse(passes(request(batch(0, NEW + 1, 0))));
        assertTrue(passes(request(batch(0, OLD, 57))));
        assertEquals(0, total("HeapBudgetBytes"));
    }

    @Test
    void an_old_producer_of_a_replica_that_has_left_passes_if_any_topic_of_its_request_had_it() throws Exception {
        startAfterAFlood();
        machine.oldProducers.record(new FakeLog("moved").in(budget), NEW);
        assertTrue(passes(request(batch(0, NEW, 0), new Batch("moved", 1, NEW, 0, 1))));
        assertEquals(0, total("Admitted"));
    }

    @Test
    void a_request_that_waits_for_a_token_is_charged_for_the_heap() throws Exception {
        broker.properties.put(Setting.RATE.key, "3600");
        broker.properties.put(Setting.BURST.key, "0");
        broker.properties.put(Setting.SOURCE.key, "none");
        broker.properties.put(Setting.MAX_DELAY.key, "10000");
        Settings settings = Settings.read(broker.properties);
        // The usual heap of these tests is too small to hold a connection.
        FakeMachine large = new FakeMachine(1L << 30, () -> 1);
        BudgetProbe probe = new BudgetProbe(large.budget());
        guard = new Guard(broker, settings.engine(), settings, liveQuotas, large.oldProducers, probe.budget(), large);

        assertTrue(passes(request(batch(0, NEW, 0))));
        long ofOneBytes = chargedBytes(probe);
        assertFalse(passes(request(batch(0, NEW + 1, 0))));
        assertEquals(1, total("DelayedNow"));
        assertEquals(2 * ofOneBytes, chargedBytes(probe));
    }

    private static long chargedBytes(BudgetProbe probe) {
        return probe.ledger()
                .bytesByUser(Kind.PACKED, probe.planner().latest(), 0)
                .get(0)
                .bytes();
    }

    @Test
    void a_refused_batch_of_an_old_producer_is_not_overtaken() throws Exception {
        broker.properties.put(Setting.RATE.key, "1");
        startAfterAFlood();
        assertTrue(passes(request(batch(0, NEW, 0))));
        // Refused for the other producer ID. The partition would now take any sequence number.
        assertFalse(passes(request(batch(0, OLD, 57), batch(1, NEW + 1, 0))));
        assertFalse(passes(request(batch(0, OLD, 58))));
        assertTrue(passes(request(batch(0, OLD, 57))));
        assertTrue(passes(request(batch(0, OLD, 58))));
    }

    @Test
    void a_refusal_for_the_heap_needs_no_quota_and_hits_only_new_producers_of_the_flood() throws Exception {
        startAfterAFlood();
        flood();
        assertTrue(broker.refusals.get(0) >= 1_000);
        assertEquals(1, total("HeapRefusals"));
        assertEquals(0, total("Throttled"));

        assertTrue(passes(request(batch(0, NEW, 1))));
        assertTrue(passes(request(batch(0, OLD, 57))));
        assertTrue(passes(new Request("bob", List.of(batch(0, 2 * NEW, 0)))));
        assertEquals(0, total("Faults"));
    }

    @Test
    void a_batch_that_was_refused_for_the_heap_is_not_overtaken_when_the_refusals_end() throws Exception {
        startAfterAFlood();
        long refused = flood();
        broker.properties.put(Setting.HEAP_SHARE.key, "0.9");
        guard.change(Settings.read(broker.properties));
        assertFalse(passes(request(batch(0, refused, 1))));
        assertTrue(passes(request(batch(0, refused, 0))));
        assertTrue(passes(request(batch(0, refused, 1))));
    }

    @Test
    void a_transaction_that_is_refused_for_the_heap_gets_a_warning_of_the_loss() throws Exception {
        startAfterAFlood();
        broker.isTransactional = true;
        try (Lines lines = new Lines()) {
            flood();
            assertTrue(lines.soFar().stream()
                    .anyMatch(line -> line.matches("Tollgate refuses transactional producers of user alice"
                            + "\\D*100 % of its disk limit.*loses records.*")));
        }
    }
}
