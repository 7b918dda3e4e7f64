package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The mode can be changed, whatever the file says and whatever else is stored. */
@Ci
class SwitchIT {
    private static final String GUARDS = "Tollgate guards this broker: mode enforce";

    private static Errors send(BrokerProcess broker, String topic, long producerId) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            return raw.send(topic, 1, producerId).error();
        }
    }

    private static void store(BrokerProcess broker, String key, String value) throws Exception {
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(set)))
                    .all()
                    .get();
        }
    }

    private static long count(BrokerProcess broker, String text) {
        return Guarded.lines(broker).stream()
                .filter(line -> line.contains(text))
                .count();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
    void a_stored_mode_wins_over_off_in_the_file_at_once_and_after_a_restart(KafkaVersion version) throws Exception {
        try (BrokerProcess broker = version.guarded("switch-on")
                .property(Guarded.MODE, "off")
                .property(Guarded.MAX_THROTTLE, "1")
                .start()) {
            broker.createTopic("before", 1);
            broker.createTopic("after", 1);
            assertEquals(Errors.NONE, send(broker, "before", 1));
            new QuotaAdmin(broker).set(QuotaAdmin.DEFAULT_USER, 1);

            store(broker, Guarded.MODE, "enforce");
            Eventually.assertEquals(1L, () -> count(broker, GUARDS));
            Eventually.assertEquals(1.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            assertEquals(Errors.NONE, send(broker, "after", 2));
            assertEquals(Errors.REQUEST_TIMED_OUT, send(broker, "after", 3));
            Eventually.assertEquals(Errors.NONE, () -> send(broker, "after", 1));
            assertTrue(Guarded.total(broker, "HeapBudgetBytes") > 0);

            broker.restart();
            Eventually.assertEquals(2L, () -> count(broker, GUARDS));
            Eventually.assertEquals(1.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            try (Admin admin = broker.admin()) {
                Topics.awaitLeaders(admin, "after", 1);
            }
            assertEquals(Errors.NONE, send(broker, "after", 4));
            assertEquals(Errors.REQUEST_TIMED_OUT, send(broker, "after", 5));
            assertEquals(0, count(broker, "stays off"));
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }

    @Test
    void stored_settings_that_cannot_apply_do_not_block_the_switch_to_observe() throws Exception {
        BrokerBuilder builder = Guarded.broker("switch-off");
        // Without the agent, this broker stores anything.
        try (BrokerProcess broker = builder.agent(null).start()) {
            store(broker, Guarded.BURST, "0.5");
            store(broker, Guarded.LAYERS, "many");
            broker.stop();
            builder.agent(BuildTree.agentJar());
            broker.start();
            for (String ignored : List.of(Guarded.BURST, Guarded.LAYERS)) {
                Eventually.assertAbove(0, () -> count(broker, "ignores a change of its settings: " + ignored));
            }
            assertEquals("enforce", broker.attribute(Guarded.TOTALS, "Mode"));

            Guarded.setMode(broker, "observe");
            String refused = assertThrows(ExecutionException.class, () -> store(broker, Guarded.BURST, "0.25"))
                    .getMessage();
            assertTrue(refused.contains(Guarded.BURST + " cannot be changed"), refused);
            assertFalse(refused.contains(Guarded.LAYERS), refused);

            // The log shows the agent and its mode also if it hides INFO.
            Path log4j = broker.logFile().resolveSibling("log4j2.properties");
            Files.writeString(log4j, Files.readString(log4j).replace("level = INFO", "level = WARN"));
            broker.restart();
            Eventually.assertEquals("observe", () -> broker.attribute(Guarded.TOTALS, "Mode"));
            Eventually.assertEquals(1L, () -> count(broker, "WARN " + GUARDS));
            Eventually.assertEquals(1L, () -> count(broker, "WARN Tollgate mode changed to observe"));
        }
    }
}
