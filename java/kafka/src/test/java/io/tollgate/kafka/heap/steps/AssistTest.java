package io.tollgate.kafka.heap.steps;

import static io.tollgate.kafka.heap.sim.Simulation.DAY;
import static io.tollgate.kafka.heap.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import io.tollgate.kafka.heap.sim.TinyBroker;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The state is far above the last resort, and the background thread does not run. */
class AssistTest {
    private static final long NEW = 1L << 40;
    private static final long MAX_ASSIST_BYTES = 256 * 1_024;

    @ParameterizedTest
    @CsvSource({"25000, false, false", "125000, false, false", "125000, true, false", "125000, true, true"})
    void an_assist_is_short_whatever_the_budget_and_frees_more_than_its_writer_adds(
            int budget, boolean isFetcher, boolean hasExpired) {
        TinyBroker broker = new TinyBroker(budget);
        FakeLog full = broker.log("clicks");
        full.expirationMs = DAY;
        broker.addPacked(full, 3 * budget, hasExpired ? 2 * DAY : 0);
        FakeLog own = isFetcher ? broker.copy("moved", 1) : full;
        long atStart = broker.probe.usage().packed();
        int added = 10_000;

        for (long id = NEW; id < NEW + added; id++) {
            long before = broker.probe.usage().packed();
            broker.write(own, id, 0);
            long freed = before - broker.probe.usage().packed();
            assertTrue(freed <= MAX_ASSIST_BYTES, () -> "one write has freed " + freed + " bytes");
        }
        // One fetch appends many batches, so their assists together have to be short, too.
        long shrunk = atStart - broker.probe.usage().packed();
        assertTrue(shrunk > 0 && shrunk < 3L * added * FakeLog.PACKED_BYTES, "the state has shrunk by " + shrunk);
    }

    @Test
    void a_writer_that_adds_little_does_not_assist_however_much_its_log_holds() {
        TinyBroker broker = new TinyBroker(10_000);
        FakeLog full = broker.log("clicks");
        broker.addPacked(full, 30_000, 0);
        for (long id = NEW; id < NEW + 20; id++) {
            broker.write(full, id, 0);
            broker.write(broker.quiet, id, 0);
        }
        synchronized (full) {
            for (int transaction = 0; transaction < 1_000; transaction++) {
                full.beginTransaction(NEW);
                broker.budget.events().began(broker.tracked(full));
                full.commit(NEW, broker.machine.wallMs());
            }
        }
        assertEquals(0, broker.probe.forgetter().entries());
    }

    @Test
    void many_logs_that_each_add_little_stay_bounded_together() {
        TinyBroker broker = new TinyBroker(10_000);
        broker.copy("clicks", 25_000);
        List<FakeLog> logs =
                Stream.generate(() -> broker.log("wide")).limit(100).toList();
        for (long id = NEW; id < NEW + 100; id++) {
            for (FakeLog log : logs) {
                broker.write(log, id, 0);
                assertTrue(broker.probe.usage().packed() < 2.6 * Simulation.BUDGET_BYTES);
            }
        }
    }

    @Test
    void a_writer_does_not_go_on_with_an_old_round() {
        TinyBroker broker = new TinyBroker(10_000);
        FakeLog old = broker.log("old");
        old.expirationMs = HOUR;
        broker.addPacked(old, 10_000, 0);
        FakeLog busy = broker.log("busy");
        broker.addPacked(busy, 25_000, 0);
        long id = NEW;
        while (broker.probe.forgetter().early() == 0) {
            broker.write(busy, id++, 0);
        }
        long early = broker.probe.forgetter().early();

        broker.machine.nowMs += HOUR;
        while (old.entries() == old.added) {
            broker.write(busy, id++, 0);
        }
        assertEquals(early, broker.probe.forgetter().early(), "expired entries go first");
    }
}
