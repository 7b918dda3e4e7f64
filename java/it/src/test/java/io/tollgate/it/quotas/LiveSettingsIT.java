package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaConfigs;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Settings that an operator changes with kafka-configs while the broker serves. */
@Release
class LiveSettingsIT {
    @TempDir
    Path home;

    private long lastPid;

    private Errors newProducer(BrokerProcess broker) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            return raw.send("settings", 1, ++lastPid).error();
        }
    }

    private static String[] words(String line) {
        return line.split(" ");
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
    void the_mode_and_the_default_quota_change_without_a_restart(KafkaVersion version) throws Exception {
        try (BrokerProcess broker =
                version.guarded("settings").property(Guarded.RATE, "1").start()) {
            KafkaConfigs configs = new KafkaConfigs(broker, home);
            broker.createTopic("settings", 1);
            assertEquals(Errors.NONE, newProducer(broker));
            assertEquals(Errors.REQUEST_TIMED_OUT, newProducer(broker));

            assertEquals(
                    0,
                    configs.stock(words("--entity-type brokers --entity-default --alter"
                                    + " --add-config producer.id.quota.mode=observe"))
                            .exitCode());
            Eventually.assertEquals("observe", () -> broker.attribute(Guarded.TOTALS, "Mode"));
            assertEquals(Errors.NONE, newProducer(broker));

            // The setting of one broker wins over that of the cluster.
            assertEquals(
                    0,
                    configs.stock(words("--entity-type brokers --entity-name 1 --alter --add-config"
                                    + " producer.id.quota.mode=enforce,producer.id.quota.default.rate=3600000"))
                            .exitCode());
            Eventually.assertEquals(3_600_000.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            assertEquals("enforce", broker.attribute(Guarded.TOTALS, "Mode"));
            Thread.sleep(10);
            assertEquals(Errors.NONE, newProducer(broker));

            // Up to Kafka 3.9, kafka-configs wants all settings again that the broker does not know.
            KafkaConfigs.Result wrong = configs.stock(words("--entity-type brokers --entity-name 1 --alter --add-config"
                    + " producer.id.quota.mode=on,producer.id.quota.default.rate=3600000"));
            assertTrue(
                    wrong.exitCode() != 0
                            && wrong.output()
                                    .contains("producer.id.quota.mode = on: must be enforce, pack, observe or off"),
                    wrong.output());
            KafkaConfigs.Result fixed =
                    configs.stock(words("--entity-type brokers --entity-default --alter --add-config"
                            + " producer.id.quota.mode=observe,producer.id.quota.burst=0"));
            assertTrue(
                    fixed.exitCode() != 0
                            && fixed.output()
                                    .contains("producer.id.quota.burst cannot be changed while the broker runs."
                                            + " Set it in server.properties, and restart"),
                    fixed.output());

            // Kafka hides the value of each setting that it does not know.
            KafkaConfigs.Result described = configs.stock(words("--entity-type brokers --entity-name 1 --describe"));
            assertTrue(described.output().contains("producer.id.quota.mode=null sensitive=true"), described.output());

            assertEquals(
                    0,
                    configs.stock(words("--entity-type brokers --entity-name 1 --alter --delete-config"
                                    + " producer.id.quota.mode,producer.id.quota.default.rate"))
                            .exitCode());
            Eventually.assertEquals(1.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            assertEquals("observe", broker.attribute(Guarded.TOTALS, "Mode"));

            broker.stop();
            broker.start();
            Eventually.assertEquals("observe", () -> broker.attribute(Guarded.TOTALS, "Mode"));
            List<String> lines = Guarded.lines(broker).stream()
                    .map(line -> line.replaceFirst("^\\[[^]]*] ", ""))
                    .toList();
            String last = lines.get(lines.size() - 1);
            // With ZooKeeper, a broker reads its settings before anything else.
            assertTrue(
                    last.startsWith(
                            version.zooKeeper()
                                    ? "INFO Tollgate guards this broker: mode observe,"
                                    : "INFO Tollgate mode changed to observe (producer.id.quota.mode) "),
                    last);
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }
}
