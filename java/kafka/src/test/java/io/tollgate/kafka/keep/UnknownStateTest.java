package io.tollgate.kafka.keep;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import org.junit.jupiter.api.Test;

/** If the agent cannot count one kind of state on this Kafka, it says so once and still packs. */
class UnknownStateTest extends Simulation {
    private void assertPacksWithout(Part part, String line) {
        FakeLog log = log("flooded");
        fill(log, 0, 3 * UNPACKED);
        idle(MINUTE);
        assertTrue(log.producers().unpackedCount() <= UNPACKED);
        assertEquals(3 * UNPACKED, log.entries());
        assertTrue(budget.parts().isOff(part));
        assertEquals(1, lines(line).size());
    }

    @Test
    void transactional_ids_that_cannot_be_counted_cause_no_refusal() {
        machine.hasUnknownCoordinator = true;
        run(30 * MINUTE, second -> atRate(second, 3 * BUDGET, () -> assertTrue(newTransactionalId("flink"))));
        assertPacksWithout(Part.TRANSACTIONAL_IDS_IN_BUDGET, "Tollgate does not count transactional IDs");
    }

    @Test
    void sensors_that_cannot_be_counted_do_not_stop_the_startup() {
        machine.sensors.areUnknown = true;
        broker.restart();
        assertPacksWithout(Part.CLIENT_SENSORS, "Tollgate does not bound the sensors");
    }
}
