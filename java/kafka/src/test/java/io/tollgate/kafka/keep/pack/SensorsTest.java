package io.tollgate.kafka.keep.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Producers that number their client IDs, on a broker with a quota by client ID. */
class SensorsTest extends Simulation {
    private static final int SENSOR_BYTES = 1_000;
    /** The number of sensors that fill a budget. */
    private static final int SENSORS = (int) (BUDGET_BYTES / SENSOR_BYTES);

    private static final String EXPIRES = "Tollgate expires idle sensors of client quotas: ";

    private final List<FakeLog> events = topic("events", 1);
    private long clients;
    private long maxSensors;

    SensorsTest() {
        machine.sensors.bytesEach = SENSOR_BYTES;
    }

    private boolean produceAs(String user, String clientId) {
        boolean passes = broker.produce(Sender.of(user, 1).withClientId(clientId), newProducerId(), events);
        maxSensors = Math.max(maxSensors, machine.sensors.count());
        return passes;
    }

    private long flood(int producers) {
        long refused = 0;
        for (int i = 0; i < producers; i++) {
            refused += produceAs("leak", "producer-" + clients++) ? 0 : 1;
        }
        machine.tickIfDue();
        return refused;
    }

    @Test
    void all_sensors_stay_below_their_share() {
        flood(SENSORS / 5);
        idle(30 * MINUTE);
        assertEquals(SENSORS / 5, machine.sensors.count());
        assertEquals(List.of(), lines(""));
    }

    @Test
    void a_flood_whose_active_sensors_fit_is_not_refused() {
        run(10 * MINUTE, second -> assertEquals(0, flood(SENSORS / 40)));
        assertTrue(maxSensors < SENSORS / 2, maxSensors + " sensors");
        assertEquals(clients - machine.sensors.count(), probe.sensors().expired());
        assertEquals(1, lines(EXPIRES).size());
        assertEquals(0, probe.steps().highest());
    }

    @Test
    void active_sensors_are_refused_from_the_refusal_threshold_and_those_who_add_no_sensor_pass() {
        // Beyond the stock limit, the entries can move, so that only sensors are limited.
        fill(log("other"), 0, STOCK);
        long[] refused = {0};
        run(2 * MINUTE, second -> {
            refused[0] += flood(SENSORS / 4);
            assertTrue(produceAs("leak", "one name"));
            assertTrue(second % 10 > 0 || produceAs("neighbour", "job-" + second));
        });
        assertTrue(refused[0] > 0);
        assertTrue(maxSensors > 1.9 * SENSORS && maxSensors < 2.5 * SENSORS, maxSensors + " sensors");
        String line = lines("Tollgate refuses new producers").get(0);
        assertTrue(line.contains("sensors of client quotas") && line.contains("user leak"), line);
    }

    @Test
    void sensors_give_way_to_producer_state() {
        flood(SENSORS / 5);
        machine.transactionalIds = 2 * BUDGET;
        idle(MINUTE);
        assertTrue(machine.sensors.count() <= SENSORS / 16, machine.sensors.count() + " sensors");
    }

    @Test
    void mode_pack_removes_the_idle_ones_and_refuses_nobody() {
        change(settings(Map.of("producer.id.quota.mode", "pack")));
        run(2 * MINUTE, second -> assertEquals(0, flood(SENSORS / 4)));
        idle(MINUTE);
        assertTrue(machine.sensors.count() <= SENSORS / 4, machine.sensors.count() + " sensors");
        assertEquals(
                1, lines("Tollgate in mode pack would refuse new producers").size());
    }

    @Test
    void mode_observe_removes_none_and_says_so() {
        change(settings(Map.of("producer.id.quota.mode", "observe")));
        run(MINUTE, second -> assertEquals(0, flood(SENSORS / 8)));
        assertEquals(clients, machine.sensors.count());
        assertEquals(
                1, lines("Tollgate in mode observe would expire idle sensors").size());
    }
}
