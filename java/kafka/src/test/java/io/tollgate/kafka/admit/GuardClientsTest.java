package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import java.lang.management.ManagementFactory;
import java.util.List;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

/** Which requests the guard counts, to name their clients. */
class GuardClientsTest extends ProduceRig {
    private void start(int maxUsers) throws Exception {
        broker.properties.put(Setting.MAX_USERS.key, Integer.toString(maxUsers));
        Settings settings = Settings.read(broker.properties);
        guard = Guards.withoutBudget(broker, settings.engine(), settings);
    }

    @Test
    void a_user_for_whom_the_engine_has_no_room_gets_the_early_warning() throws Exception {
        start(5_000);
        try (Lines lines = new Lines()) {
            for (int user = 0; user < 6_000; user++) {
                assertTrue(passes(new Request("user-" + user, List.of(batch(0, user, 0)))));
            }
            for (int id = 0; id < 1_100; id++) {
                assertTrue(passes(request(batch(0, 1_000_000 + id, 0))));
            }
            String warning =
                    "Tollgate sees a flood of new producer IDs from user alice, at 127.0.0.1 client.id \"rdkafka\"";
            assertTrue(lines.soFar().stream().anyMatch(line -> line.startsWith(warning)), lines.soFar()::toString);
        }
        assertTrue(total("DroppedClientCounts") > 0);
    }

    @Test
    void requests_of_known_producers_are_not_counted() throws Exception {
        start(10);
        assertTrue(passes(request(batch(0, 0, 0))));
        // So many that a second count of the first producer would not pass for a retry.
        for (int id = 1; id < 10_000; id++) {
            assertTrue(passes(new Request("bob", List.of(batch(0, id, 0)))));
        }
        assertTrue(passes(request(batch(0, 0, 1))));
        assertEquals(
                "1 new producer IDs in 1 min: 100 % from 127.0.0.1 client.id \"rdkafka\" (librdkafka 2.16.0)",
                ManagementFactory.getPlatformMBeanServer()
                        .getAttribute(new ObjectName("kafka.server:type=ProducerIds,user=alice"), "Clients"));
    }
}
