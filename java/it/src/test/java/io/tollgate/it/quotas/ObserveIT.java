package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

@Ci
class ObserveIT {
    @Test
    void observing_throttles_nothing_and_counts_each_producer_over_the_quota_once() throws Exception {
        int rate = 10;
        // The window is an hour, so no further token comes while this runs.
        try (BrokerProcess broker = Guarded.broker("observe")
                .property(Guarded.MODE, "observe")
                .property(Guarded.RATE, Integer.toString(rate))
                .property(Guarded.RATE + "s", "7")
                .users("alice", "bob")
                .start()) {
            broker.createTopic("observed", 2);
            for (var entry : Map.of("alice", 40, "bob", 12).entrySet()) {
                String user = entry.getKey();
                int producers = entry.getValue();
                try (RawProducer raw = new RawProducer(broker, user, 20_000)) {
                    for (int sequence = 0; sequence < 3; sequence++) {
                        for (int i = 0; i < producers; i++) {
                            long pid = producers * 1_000L + i;
                            RawProducer.Answer answer = raw.send("observed", 0, 2, pid, (short) 0, sequence, (short) 1);
                            assertEquals(new RawProducer.Answer(Errors.NONE, 0), answer);
                        }
                    }
                }
                int over = producers - rate;
                assertEquals(rate, Guarded.of(broker, user, "Admitted"));
                assertEquals(over, Guarded.of(broker, user, "Throttled"));
                assertEquals(producers, Guarded.of(broker, user, "LivePids"));
                assertEquals(0, Guarded.of(broker, user, "GhostHits"));
                assertEquals(rate, Guarded.of(broker, user, "QuotaPerHour"));
                // Each producer sent two more requests. So with the counts above, each request
                // counts once.
                assertEquals(2 * producers, Guarded.of(broker, user, "Known"));
                assertEquals(over, Guarded.of(broker, user, "ReRecorded"));
            }
            assertEquals(2 * rate, Guarded.total(broker, "Admitted"));
            assertEquals(40 + 12 - 2 * rate, Guarded.total(broker, "Throttled"));
            assertEquals(0, Guarded.total(broker, "RefusedForQuota"));
            assertEquals(2, Guarded.total(broker, "Principals"));
            assertEquals(0, Guarded.total(broker, "Faults"));
            assertEquals("observe", broker.attribute(Guarded.TOTALS, "Mode"));
            assertEquals(2 * (40 + 12), broker.producerIdCount());

            List<String> throttles = Guarded.throttles(broker);
            assertEquals(
                    List.of(),
                    throttles.stream()
                            .filter(line ->
                                    !line.matches("\\[[^]]*] INFO Tollgate in mode observe would have throttled user"
                                            + " (alice|bob) .* It exceeded its quota of 10 new producer IDs per"
                                            + " hour .*producer_ids_rate=20 --entity-type users"
                                            + " --entity-name \\1 .*"))
                            .toList());
            // One line for each user at once. A second one comes only if this took over a minute.
            assertTrue(throttles.size() >= 2, throttles.toString());
            List<String> lines = Guarded.lines(broker);
            assertEquals(2, lines.size(), lines.toString());
            assertTrue(
                    lines.get(0)
                            .contains(
                                    "Tollgate ignores the unknown setting producer.id.quota.default.rates. Did you mean"
                                            + " producer.id.quota.default.rate?"),
                    lines.get(0));
            assertTrue(
                    lines.get(1)
                            .contains("Tollgate guards this broker: mode observe, default quota 10 new producer"
                                    + " IDs per hour"),
                    lines.get(1));
        }
    }

    @Test
    void without_a_quota_the_log_names_who_floods_the_broker() throws Exception {
        try (BrokerProcess broker =
                Guarded.broker("first-day").property(Guarded.MODE, "observe").start()) {
            broker.createTopic("observed", 1);
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                raw.introduce("some-library", "1.2.3");
                for (long pid = 0; pid < 4_000; pid++) {
                    assertEquals(new RawProducer.Answer(Errors.NONE, 0), raw.send("observed", 1, pid));
                }
            }
            List<String> lines = Guarded.floods(broker);
            assertEquals(1, lines.size(), lines.toString());
            assertTrue(
                    lines.get(0)
                            .matches("\\[[^]]*] WARN Tollgate sees a flood of new producer IDs from user"
                                    + " ANONYMOUS, at 127.0.0.1 client.id \"raw\" \\(some-library 1.2.3\\)\\."
                                    + " This client has abandoned about 1[01]00 producers in [12] min, .*"
                                    + " Let it reuse producers and transactional IDs\\. To stop a leak, .*"
                                    + " only in mode enforce\\. .* Run: JMX_PORT= .*"
                                    + " kafka-configs.sh --bootstrap-server \\S+ --alter --add-config"
                                    + " producer_ids_rate=100 --entity-type users"
                                    + " --entity-name ANONYMOUS --entity-type clients --entity-name raw"
                                    + " \\(io.tollgate.kafka\\)"),
                    lines.get(0));
        }
    }
}
