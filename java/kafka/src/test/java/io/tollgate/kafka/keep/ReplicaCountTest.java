package io.tollgate.kafka.keep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import org.junit.jupiter.api.Test;

/** The replica count sizes the admission pools, so it must be current when memory is short. */
class ReplicaCountTest extends Simulation {
    private final FakeLog log = log("orders");

    private int replicasInPlan() {
        return probe.planner().latest().usage().maxReplicas();
    }

    private void assertNextTickSeesNewReplicas() {
        idle(10 * SECOND);
        for (int replicas : new int[] {5, 3}) {
            log.replicas = replicas;
            probe.tick();
            assertEquals(replicas, replicasInPlan());
        }
    }

    @Test
    void a_broker_with_room_asks_about_a_partition_once_a_minute() {
        idle(HOUR);
        assertTrue(machine.replicaLookups <= 60, machine.replicaLookups + " lookups");

        log.replicas = 3;
        idle(MINUTE + TickPauses.CALM_MS);
        assertEquals(3, replicasInPlan());
    }

    @Test
    void a_broker_with_packed_entries_asks_in_each_tick() {
        fill(log, 0, 2 * UNPACKED);
        assertNextTickSeesNewReplicas();
    }

    @Test
    void a_broker_that_a_failover_would_take_over_its_budget_asks_in_each_tick() {
        broker.addPartition(Coordinator.TOPIC, 2);
        machine.transactionalIds = 3 * BUDGET / 4;
        assertNextTickSeesNewReplicas();
    }

    @Test
    void a_broker_whose_heap_fills_asks_in_each_tick() {
        machine.liveBytes = FakeMachine.HEAP_BYTES * 3 / 4;
        assertNextTickSeesNewReplicas();
    }
}
