package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Verifications, open transactions and transactional IDs. They can be neither packed nor forgotten,
 * and they can grow after their producers have been admitted.
 */
class TransactionsTest extends Simulation {
    private static final Applicant LEAK = new Applicant("leak", 1, true);
    private static final Applicant NEIGHBOUR = new Applicant("neighbour", 1, true);
    /** An ID with this name takes about as much as eleven packed entries. */
    private static final String NAME = "n".repeat(29);

    private final List<FakeLog> wide = topic("wide", 4);

    /** As a request for a producer ID, after which the producer is known. Returns -1 if refused. */
    private long init(Applicant who) {
        if (guard.waitMs(who, 1, machine.nowMs) > 0) {
            return -1;
        }
        long producerId = newProducerId();
        guard.admit(who, producerId, 0, machine.nowMs);
        return producerId;
    }

    private void verify(FakeLog log, long producerId) {
        synchronized (log) {
            budget.events()
                    .verifies(log, producerId, log.verifications.putIfAbsent(producerId, machine.wallMs()) == null);
        }
    }

    /** A known producer begins a transaction. Returns whether it passed. */
    private boolean begin(Applicant who, long producerId, FakeLog log) {
        List<Opening> opening = List.of(new Opening(producerId, log.topic(), wide.indexOf(log)));
        if (guard.limitsOpenings() && guard.openInLogs(who, opening, machine.nowMs) > 0) {
            return false;
        }
        verify(log, producerId);
        log.verifications.remove(producerId);
        write(log, producerId, () -> log.beginTransaction(producerId));
        synchronized (log) {
            budget.events().began(log);
        }
        return true;
    }

    @Test
    void verifications_are_charged_to_their_client_and_cost_no_entry() {
        FakeLog quiet = log("quiet");
        fill(quiet, 0, BUDGET / 2);
        long[] refused = {0};
        run(10 * MINUTE, second -> {
            for (int i = 0; i < 10; i++) {
                long producerId = init(LEAK);
                refused[0] += producerId < 0 ? 1 : 0;
                wide.stream().filter(any -> producerId >= 0).forEach(log -> verify(log, producerId));
            }
        });
        assertTrue(refused[0] > 0);
        assertTrue(init(NEIGHBOUR) >= 0);
        assertTrue(budget.usage.fixed() < 1.75 * BUDGET_BYTES, budget.usage.fixed() + " bytes");
        assertEquals(0, budget.forgetter.entries());
        assertTrue(lines("Tollgate refuses new producers").get(0).contains("user leak (100 %"));
    }

    @Test
    void an_old_verification_stays_while_a_request_uses_it_again() {
        change(settings(Map.of("producer.id.quota.min.idle.ms", "1000")));
        FakeLog log = wide.get(0);
        verify(log, 1);
        verify(log, 2);
        idle(HOUR);

        verify(log, 1);
        machine.transactionalIds = 2 * BUDGET;
        // Kafka gives the coordinator 30 seconds to answer.
        idle(45 * SECOND);
        assertEquals(List.of(1L), List.copyOf(log.verifications.keySet()));

        idle(MINUTE);
        assertEquals(0, budget.usage.ofTransactions());
    }

    @Test
    void a_new_verification_outlasts_its_request_however_short_the_idle_time() {
        change(settings(Map.of("producer.id.quota.min.idle.ms", "1000")));
        machine.transactionalIds = 2 * BUDGET;
        verify(wide.get(0), 1);
        idle(45 * SECOND);
        assertEquals(1, wide.get(0).verifications());
    }

    @Test
    void producers_that_were_admitted_in_good_times_cannot_open_transactions_without_end() {
        long busy = init(NEIGHBOUR);
        long first = init(LEAK);
        int producers = (int) (2 * BUDGET_BYTES / ObjectSizes.HERE.openTransaction());
        for (int i = 1; i < producers; i++) {
            assertTrue(init(LEAK) >= 0);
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
                commit(wide.get(0), busy);
            }
        });
        assertTrue(guard.limitsOpenings());
        assertTrue(peakBytes < 2 * BUDGET_BYTES, "peak " + peakBytes);
    }

    @Test
    void a_flood_of_transactional_ids_limits_no_known_producer() {
        machine.transactionalIds = 2 * BUDGET;
        assertTrue(begin(NEIGHBOUR, 1, wide.get(0)));
        idle(MINUTE);
        assertFalse(guard.limitsOpenings());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void the_ids_of_all_partitions_with_a_replica_here_fit_after_a_takeover(int replicas) {
        topic(Coordinator.TOPIC, 4 * replicas);
        machine.coordinated = 4;
        run(HOUR, second -> {
            if (guard.waitMsForTransactionalId(LEAK, NAME, machine.nowMs) == 0) {
                guard.admitTransactionalId(LEAK, NAME, machine.nowMs);
                machine.transactionalIds += 11;
            }
        });
        assertEquals(0, guard.waitMsForTransactionalId(NEIGHBOUR, NAME, machine.nowMs));

        machine.coordinated *= replicas;
        machine.transactionalIds *= replicas;
        idle(MINUTE);
        double budgets = (double) budget.usage.all() / BUDGET_BYTES;
        assertTrue(budgets >= 1.45 && budgets < 1.75, budgets + " budgets");
    }

    /** The request may be one that Kafka denies. */
    @Test
    void partitions_that_a_request_only_names_cost_no_entry_and_limit_nobody() {
        FakeLog table = log("table");
        table.isCompacted = true;
        fill(table, 0, 3 * BUDGET / 2);
        idle(MINUTE);

        guard.expectPartitions(25_000_000);
        fill(table, 2 * BUDGET, BUDGET / 4);
        assertFalse(guard.limitsOpenings());
        assertEquals(0, budget.forgetter.entries());
    }

    @Test
    void requests_that_only_name_partitions_do_not_get_a_measurement_each() {
        machine.transactionalIds = BUDGET;
        idle(MINUTE);
        machine.measurements = 0;
        for (int request = 0; request < 100; request++) {
            guard.expectPartitions(25_000_000);
            assertTrue(budget.tick.run() <= 10 || request % 10 == 0, "an alarm that waits is not lost");
            machine.nowMs++;
        }
        // 10,000 IDs get a pause of 10 ms.
        assertEquals(10, machine.measurements);
    }

    @Test
    void partitions_that_kafka_adds_are_measured_at_once_each_time() {
        machine.transactionalIds = BUDGET;
        idle(MINUTE);
        int partitions = (int) (BUDGET_BYTES / 16 / ObjectSizes.HERE.partition());
        for (int request = 0; request < 10; request++) {
            guard.expectPartitions(partitions);
            machine.partitionBytes += (long) partitions * ObjectSizes.HERE.partition();
            budget.tick.run();
            assertEquals(machine.partitionBytes, budget.usage.ofTransactions());
        }
    }

    /** A broker that has just started leads one partition, which a client may have filled alone. */
    @Test
    void a_guess_about_a_takeover_costs_no_entry() {
        topic(Coordinator.TOPIC, 50);
        FakeLog table = log("table");
        table.isCompacted = true;
        fill(table, 0, 3 * BUDGET / 2);
        machine.transactionalIds = BUDGET / 4;
        idle(HOUR);
        assertEquals(0, budget.forgetter.entries());
    }
}
