package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifications, open transactions and transactional IDs. They can be neither packed nor moved,
 * and they can grow after their producers have been admitted.
 */
class TransactionsTest extends Simulation {
    private static final Sender LEAK = Sender.of("leak", 1);
    private static final Sender NEIGHBOUR = Sender.of("neighbour", 1);

    /** A request may then take longer than the time after which a verification counts as idle. */
    private static final Map<String, String> SLOW_REQUESTS = Map.of("request.timeout.ms", Long.toString(WINDOW));

    private final List<FakeLog> wide = topic("wide", 4);

    /** A producer commits a transaction, and is known from then on. */
    private long start(Sender sender) {
        long producerId = newProducerId();
        assertTrue(begin(sender, producerId, wide.get(0)));
        broker.commit(producerId, wide);
        return producerId;
    }

    private void verify(FakeLog log, long producerId) {
        broker.verify(log, producerId);
    }

    private boolean begin(Sender sender, long producerId, FakeLog log) {
        return broker.begin(sender, producerId, List.of(log));
    }

    /** Kafka may deny the request, so the partitions take no heap yet. */
    private void name(int partitions) {
        probe.coordinators().expectPartitions(probe.planner().latest(), partitions);
    }

    @Test
    void verifications_are_charged_to_their_client_and_cost_no_entry() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, BUDGET / 2);
        run(10 * MINUTE, second -> {
            for (int i = 0; i < 10; i++) {
                broker.verify(LEAK, newProducerId(), wide);
            }
        });
        assertTrue(broker.refused() > 0);
        assertTrue(transact("neighbour", wide.subList(0, 1)));
        assertTrue(broker.stateBytes() < 2.5 * BUDGET_BYTES, broker.transactionBytes() + " bytes");
        assertEquals(0, broker.missing());
        assertTrue(lines("Tollgate refuses new producers").get(0).contains("user leak (100 %"));
    }

    @Test
    void idle_verifications_stay_until_refusals_would_begin() {
        FakeLog log = wide.get(0);
        long inBudget = BUDGET_BYTES / Limits.VERIFICATION_BYTES;
        for (long id = 0; id < 1.8 * inBudget; id++) {
            verify(log, id);
        }
        idle(HOUR);
        assertEquals(1.8 * inBudget, log.verifications(), 1);

        for (long id = 0; id < 0.1 * inBudget; id++) {
            verify(wide.get(1), id);
        }
        idle(2 * MINUTE);
        assertEquals(0, log.verifications());
        assertEquals(List.of(), lines("Tollgate refuses"));
    }

    @Test
    void a_flood_of_verifications_keeps_only_the_recent_ones() {
        FakeLog log = wide.get(0);
        run(2 * HOUR, second -> atRate(second, 2 * UNPACKED, () -> verify(log, newProducerId())));
        assertTrue(peakBytes < 2 * BUDGET_BYTES, "peak " + peakBytes);
        assertTrue(log.verifications() >= 2 * UNPACKED, "those of the last 15 minutes stay");
    }

    @Test
    void an_old_verification_stays_while_a_request_uses_it_again() {
        change(settings(SLOW_REQUESTS));
        FakeLog log = wide.get(0);
        verify(log, 1);
        verify(log, 2);
        idle(HOUR);

        verify(log, 1);
        machine.transactionalIds = 2 * BUDGET;
        idle(3 * WINDOW / 2);
        assertEquals(List.of(1L), List.copyOf(log.verifications.keySet()));

        idle(WINDOW);
        assertEquals(0, probe.usage().current(Kind.TRANSACTIONS));
    }

    @Test
    void a_new_verification_outlasts_its_request_however_long_that_may_take() {
        change(settings(SLOW_REQUESTS));
        machine.transactionalIds = 2 * BUDGET;
        verify(wide.get(0), 1);
        idle(3 * WINDOW / 2);
        assertEquals(1, wide.get(0).verifications());
    }

    @Test
    void producers_that_were_admitted_in_good_times_cannot_open_transactions_without_end() {
        long busy = start(NEIGHBOUR);
        long first = start(LEAK);
        int producers = (int) (2 * BUDGET_BYTES / ObjectSizes.HERE.openTransaction());
        for (int i = 1; i < producers; i++) {
            start(LEAK);
        }
        idle(HOUR);

        run(10 * MINUTE, second -> {
            for (long id = first + second % 60; id < first + producers; id += 60) {
                for (FakeLog log : wide) {
                    if (!log.isOpen(id)) {
                        begin(LEAK, id, log);
                    }
                }
            }
            // It holds one transaction at a time, however often it commits.
            for (int i = 0; i < 10; i++) {
                assertTrue(begin(NEIGHBOUR, busy, wide.get(0)), "second " + second);
                broker.commit(busy, wide);
            }
        });
        assertTrue(broker.refused() > 0);
        assertTrue(peakBytes < 2.5 * BUDGET_BYTES, "peak " + peakBytes);
    }

    @Test
    void a_new_producer_is_charged_once_for_each_partition_while_transactions_are_limited() {
        run(10 * MINUTE, second -> broker.begin(LEAK, newProducerId(), wide));
        assertTrue(broker.refused() > 0);

        long producerId = newProducerId();
        assertTrue(broker.begin(NEIGHBOUR, producerId, wide.subList(0, 2)));
        assertTrue(begin(NEIGHBOUR, producerId, wide.get(2)));

        List<UserBytes> shares =
                probe.ledger().bytesByUser(Kind.TRANSACTIONS, probe.planner().latest(), machine.nowMs);
        assertEquals(new UserBytes("neighbour", 3L * ObjectSizes.HERE.openTransaction()), shares.get(1));
    }

    @Test
    void a_flood_of_transactional_ids_limits_no_known_producer() {
        List<Long> known = Stream.generate(() -> start(LEAK)).limit(30).toList();
        run(MINUTE, second -> atRate(second, 3 * BUDGET, () -> newTransactionalId("leak")));
        assertTrue(broker.refused() > 0);
        known.forEach(id -> assertTrue(begin(LEAK, id, wide.get(0))));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void the_ids_that_a_failover_brings_fit_and_no_more_bytes_stay_free(int replicas) {
        for (int partition = 0; partition < 4; partition++) {
            broker.addPartition(Coordinator.TOPIC, replicas);
        }
        machine.coordinated = 4;
        run(HOUR, second -> newTransactionalId("leak"));
        assertTrue(newTransactionalId("neighbour"));

        machine.coordinated *= Math.min(2, replicas);
        machine.transactionalIds *= Math.min(2, replicas);
        idle(MINUTE);
        double budgets = (double) probe.usage().all() / BUDGET_BYTES;
        assertTrue(budgets >= 2 && budgets < 2.5, budgets + " budgets");
    }

    /** The request may be one that Kafka denies. */
    @Test
    void partitions_that_a_request_only_names_limit_nobody() {
        FakeLog table = log("table");
        fill(table, 0, 3 * BUDGET / 2);
        idle(MINUTE);

        name(25_000_000);
        fill(table, 2 * BUDGET, BUDGET / 4);
        assertEquals(List.of(), probe.planner().current().rateLimitedKinds());
    }

    @Test
    void requests_that_only_name_partitions_do_not_get_a_measurement_each() {
        machine.transactionalIds = BUDGET;
        idle(MINUTE);
        machine.measurements = 0;
        for (int request = 0; request < 100; request++) {
            name(25_000_000);
            assertTrue(probe.tick() <= 10 || request % 10 == 0, "an alarm that waits is not lost");
            machine.nowMs++;
        }
        assertTrue(machine.measurements > 1 && machine.measurements <= 20, machine.measurements + " measurements");
    }

    @Test
    void partitions_that_kafka_adds_are_measured_long_before_a_calm_tick() {
        machine.transactionalIds = BUDGET / 2;
        idle(MINUTE);
        for (int request = 0; request < 10; request++) {
            assertTrue(broker.addPartitions(LEAK, newProducerId(), Collections.nCopies(100, wide.get(0))));
            broker.advance(10);
            assertEquals(machine.partitionBytes, probe.usage().current(Kind.TRANSACTIONS));
        }
    }
}
