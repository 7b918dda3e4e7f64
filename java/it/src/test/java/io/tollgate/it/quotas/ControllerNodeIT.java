package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests a controller and a broker in separate processes, as in large clusters. */
@Release
class ControllerNodeIT {
    /** How many new producer IDs pass until one is refused. */
    private static int admits(BrokerProcess broker, long firstPid) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 30_000)) {
            for (int admitted = 0; admitted < 50; admitted++) {
                if (raw.send("live", 1, firstPid + admitted).error() != Errors.NONE) {
                    return admitted;
                }
            }
        }
        throw new AssertionError("none of 50 new producers was refused");
    }

    @Test
    void a_controller_without_a_broker_checks_and_keeps_quotas() throws Exception {
        String clusterId = Uuid.randomUuid().toString();
        BrokerBuilder settings = Guarded.broker("controller")
                .heapMb(256)
                .roles("controller")
                .clusterId(clusterId)
                .property("node.id", "10");
        try (BrokerProcess controller = settings.build()) {
            settings.property("controller.quorum.voters", "10@127.0.0.1:" + controller.controllerPort());
            try (BrokerProcess broker = Guarded.broker("broker")
                    .heapMb(384)
                    .clusterId(clusterId)
                    .roles("broker")
                    .property("controller.quorum.voters", "10@127.0.0.1:" + controller.controllerPort())
                    .property(Guarded.MAX_THROTTLE, "20")
                    .build()) {
                controller.start();
                broker.start();
                broker.createTopic("live", 1);
                QuotaAdmin quotas = new QuotaAdmin(broker);
                quotas.set(QuotaAdmin.DEFAULT_USER, 5);
                Eventually.assertEquals(5.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
                assertEquals(5, admits(broker, 1_000_000));
                assertEquals(
                        "Quota producer_ids_rate must be greater than 0",
                        assertThrows(InvalidRequestException.class, () -> quotas.set(QuotaAdmin.DEFAULT_USER, 0))
                                .getMessage());

                // Restart each without the other. Both read what the controller has stored.
                broker.stop();
                controller.restart();
                broker.start();
                assertEquals(Map.of(QuotaAdmin.DEFAULT_USER, 5.0), quotas.stored());
                Eventually.assertEquals(5.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
                assertEquals(5, admits(broker, 2_000_000));
                assertEquals(0, Guarded.total(broker, "Faults"));
                assertEquals(List.of(), Guarded.lines(controller), "the agent logs nothing on a controller");
                String status = Status.of(List.of(controller, broker)).output();
                assertTrue(status.matches("(?s).* ok .* 10 +is only a controller.* 1 +watches.*"), status);

                // Without the agent, the controller refuses the name, whatever the broker has.
                broker.stop();
                controller.stop();
                settings.agent(null);
                controller.start();
                broker.start();
                assertEquals(
                        "Invalid configuration key producer_ids_rate",
                        assertThrows(InvalidRequestException.class, () -> quotas.set(QuotaAdmin.DEFAULT_USER, 6))
                                .getMessage());
                Eventually.assertEquals(5.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
                assertEquals(5, admits(broker, 3_000_000));
            }
        }
    }
}
