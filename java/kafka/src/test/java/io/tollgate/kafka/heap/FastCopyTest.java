package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Fetchers go on while the agent forgets. What they add must not lead to a harsher rung. */
class FastCopyTest extends Simulation {
    private static final int QUIET = BUDGET / 20;

    private FakeLog quietTopic() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, QUIET);
        idle(HOUR);
        return quiet;
    }

    private FakeLog newReplica(String topic) {
        FakeLog log = log(topic);
        log.replicas = 0;
        log.isCatchingUp = true;
        return log;
    }

    private void copyOldProducer(FakeLog log) {
        long id = newProducerId();
        write(log, id, () -> log.append(id, machine.wallMs() - HOUR));
    }

    /** Stops just above the last resort, where no fetcher helps yet. */
    private void fillTheRoom(List<FakeLog> leaks) {
        while (budget.usage.packed() <= 2.51 * BUDGET_BYTES) {
            leaks.forEach(this::copyOldProducer);
        }
    }

    private void cutWhileTheRoomRefills(List<FakeLog> leaks) {
        fillTheRoom(leaks);
        long before = leaks.get(0).added;
        broker.tickWithArrivals(() -> fillTheRoom(leaks));
        assertTrue(leaks.get(0).added > before, "nothing arrived during the cut");
    }

    @Test
    void a_quiet_topic_keeps_its_idle_entries_while_the_leaks_have_history() {
        FakeLog quiet = quietTopic();
        cutWhileTheRoomRefills(List.of(newReplica("clicks"), newReplica("events")));
        assertEquals(QUIET, quiet.entries());

        idle(2 * SECOND);
        assertTrue(budget.usage.packed() <= 2.5 * BUDGET_BYTES, "the next tick cuts what has arrived");
        assertEquals(QUIET, quiet.entries());
    }

    @Test
    void the_fullest_topic_keeps_its_active_entries_while_a_smaller_one_has_history() {
        FakeLog quiet = quietTopic();
        FakeLog busy = log("busy");
        fill(busy, 0, 3 * BUDGET / 2);
        cutWhileTheRoomRefills(List.of(newReplica("clicks")));
        assertEquals(3 * BUDGET / 2, busy.entries());
        assertEquals(QUIET, quiet.entries());
    }

    @Test
    void a_fetcher_that_helps_forgets_no_active_entry_for_what_another_one_adds() {
        FakeLog own = newReplica("clicks");
        FakeLog other = newReplica("events");
        LongStream.range(0, BUDGET).forEach(id -> commit(own, id));
        LongStream.range(0, BUDGET).forEach(id -> copyOldProducer(other));
        own.afterRemoval = id -> copyOldProducer(other);
        while (broker.forgotten() == 0) {
            copyOldProducer(own);
        }
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }

    @Test
    void a_writer_that_meets_a_fast_copy_forgets_active_entries_only_in_its_own_full_topic() {
        FakeLog quiet = quietTopic();
        FakeLog busy = log("busy");
        fill(busy, 0, 7 * BUDGET / 4);
        FakeLog copy = newReplica("clicks");
        while (budget.usage.packed() <= 2.7 * BUDGET_BYTES) {
            copyOldProducer(copy);
        }
        write(quiet, newProducerId());
        assertEquals(0, broker.forgotten());

        write(busy, newProducerId());
        assertTrue(budget.usage.packed() <= 2.5 * BUDGET_BYTES);
        assertEquals(QUIET + 1, quiet.entries());
        assertEquals(busy.added - busy.entries(), broker.jmx("ForgottenEarly"));
    }

    @Test
    void the_heap_stays_bounded_when_the_fetchers_are_faster_than_the_cuts() {
        FakeLog quiet = quietTopic();
        List<FakeLog> leaks = List.of(newReplica("clicks"), newReplica("clicks"), newReplica("events"));
        broker.lag = 64;
        broker.fetchedDuringCut = BUDGET / 4;
        broker.fetch(10 * BUDGET, () -> {
            leaks.forEach(this::copyOldProducer);
            assertTrue(broker.stateBytes() < 2.75 * BUDGET_BYTES, () -> broker.stateBytes() + " bytes");
        });
        assertEquals(QUIET, quiet.entries());
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }

    /** No copy exceeds its fair share, and the fullest topic has no writer that could cut it. */
    @Test
    void copies_beside_a_full_topic_stay_bounded_between_ticks_and_a_small_one_loses_nothing() {
        FakeLog quiet = quietTopic();
        fillTheRoom(List.of(newReplica("full")));
        idle(2 * SECOND);
        for (FakeLog leak : List.of(newReplica("clicks"), newReplica("events"))) {
            for (int producer = 0; producer < 3 * BUDGET / 4; producer++) {
                copyOldProducer(leak);
                assertTrue(broker.stateBytes() < 3.25 * BUDGET_BYTES, () -> broker.stateBytes() + " bytes");
            }
        }
        FakeLog small = newReplica("orders");
        LongStream.range(0, QUIET).forEach(id -> copyOldProducer(small));
        assertTrue(budget.usage.packed() > 3 * BUDGET_BYTES, "the small copy must meet the limit");

        idle(2 * SECOND);
        assertTrue(budget.usage.packed() <= 2.5 * BUDGET_BYTES);
        assertEquals(List.of(QUIET, QUIET), List.of(quiet.entries(), small.entries()));
        assertEquals(0, broker.jmx("ForgottenEarly"));
    }
}
