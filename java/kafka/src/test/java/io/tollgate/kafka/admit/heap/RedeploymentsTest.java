package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.SimulatedBroker;
import io.tollgate.kafka.sim.Simulation;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A job that leaks transactional IDs comes back with ever new addresses. The heap is a tenth of the
 * 6 GB in docs/heap.md, so it has the capacity for a tenth of the 3,000 addresses.
 */
class RedeploymentsTest {
    private static final long HEAP_BYTES = (6L << 30) / 10;
    private static final int WANTED_IDS = 16;
    private static final String SHARED_USER = "ANONYMOUS";
    private static final Sender LIGHT_CLIENT = Sender.of(SHARED_USER, 1_000_000);

    private final FakeMachine machine = new FakeMachine(HEAP_BYTES, new Random(1)::nextLong);
    private final SimulatedBroker broker = new SimulatedBroker(machine, Simulation.settings(Map.of()));

    RedeploymentsTest() {
        broker.addPartition(Coordinator.TOPIC, 3);
        // After a failover, these are just beyond the refusal threshold.
        machine.transactionalIds = HEAP_BYTES / 4 / FakeLog.PACKED_BYTES + 1;
        broker.advance(Simulation.MINUTE);
    }

    @AfterEach
    void close() {
        broker.close();
    }

    @Test
    void an_application_with_the_same_user_starts_after_hundreds_of_leaking_addresses() {
        leakFrom(300);
        assertEquals(WANTED_IDS, takeIds(LIGHT_CLIENT, WANTED_IDS));
    }

    @Test
    void still_more_addresses_stay_within_the_headroom_and_leave_capacity_for_another_user() {
        leakFrom(2_000);
        assertTrue(broker.stateBytesAfterFailover() < HEAP_BYTES * 5 / 8);
        assertEquals(0, takeIds(LIGHT_CLIENT, WANTED_IDS));
        assertEquals(WANTED_IDS, takeIds(Sender.of("billing", 1), WANTED_IDS));
    }

    private void leakFrom(int addresses) {
        int maxIds = 100_000;
        for (int address = 0; address < addresses; address++) {
            assertTrue(takeIds(Sender.of(SHARED_USER, address), maxIds) < maxIds, "the leak is not refused");
        }
    }

    /** @return how many passed before the first refusal */
    private int takeIds(Sender sender, int wanted) {
        int passed = 0;
        while (passed < wanted && broker.init(sender, broker.newProducerId())) {
            passed++;
        }
        return passed;
    }
}
