package io.tollgate.it.restarts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Moves a cluster from ZooKeeper to KRaft, step by step as Kafka's documentation says. */
@Release
class MigrationIT {
    /** The last version with ZooKeeper, and the one from which clusters migrate. */
    private static final String KAFKA = "3.9.2";

    private static final String MIGRATION = "zookeeper.metadata.migration.enable";
    private static long lastPid;

    /** How many new producer IDs pass at once, at most 20. */
    private static int admits(BrokerProcess broker) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            int admitted = 0;
            while (admitted < 20 && raw.send("migrating", 1, ++lastPid).error() == Errors.NONE) {
                admitted++;
            }
            return admitted;
        }
    }

    private static void restart(BrokerProcess broker, Map<String, String> changes) throws Exception {
        for (Map.Entry<String, String> change : changes.entrySet()) {
            Guarded.append(broker, change.getKey(), change.getValue());
        }
        broker.restart();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, "migrating", 1);
        }
    }

    private static void awaitDefault(BrokerProcess broker, double perHour) throws Exception {
        Eventually.assertEquals(perHour, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
    }

    @Test
    void quotas_hold_in_each_step_of_the_migration() throws Exception {
        try (BrokerProcess broker = Guarded.broker("migrating")
                        .kafka(KAFKA)
                        .zooKeeper()
                        .property(Guarded.RATE, "3")
                        .property(Guarded.MAX_THROTTLE, "1")
                        .start();
                Admin admin = broker.admin()) {
            broker.createTopic("migrating", 1);
            QuotaAdmin quotas = new QuotaAdmin(broker);
            quotas.set(QuotaAdmin.user("ANONYMOUS"), 5);
            quotas.set(QuotaAdmin.DEFAULT_USER, 6);

            BrokerBuilder settings = Guarded.broker("new-controller")
                    .kafka(KAFKA)
                    .heapMb(256)
                    .roles("controller")
                    .clusterId(admin.describeCluster().clusterId().get(30, TimeUnit.SECONDS))
                    .property("node.id", "3000")
                    .property(MIGRATION, "true")
                    .property("zookeeper.connect", "127.0.0.1:" + broker.controllerPort())
                    .property("inter.broker.listener.name", "CLIENT");
            try (BrokerProcess controller = settings.build()) {
                String voters = "3000@127.0.0.1:" + controller.controllerPort();
                settings.property("controller.quorum.voters", voters);
                controller.start();
                restart(
                        broker,
                        Map.of(
                                MIGRATION,
                                "true",
                                "controller.quorum.voters",
                                voters,
                                "controller.listener.names",
                                "CONTROLLER"));
                Eventually.assertContains("Completed migration of metadata from ZooKeeper to KRaft", controller::log);
                assertEquals(5, admits(broker));
                // The new controller writes it to ZooKeeper, too, where the broker still looks.
                quotas.set(QuotaAdmin.DEFAULT_USER, 7);
                awaitDefault(broker, 7);

                restart(broker, Map.of(MIGRATION, "false", "process.roles", "broker", "node.id", "1"));
                awaitDefault(broker, 7);
                assertEquals(5, admits(broker));
                Guarded.append(controller, MIGRATION, "false");
                controller.restart();
                quotas.set(QuotaAdmin.user("ANONYMOUS"), 8);
                Eventually.assertEquals(
                        8.0, () -> broker.attribute(Guarded.TOTALS + ",user=ANONYMOUS", "QuotaPerHour"));
                assertEquals(Map.of(QuotaAdmin.user("ANONYMOUS"), 8.0, QuotaAdmin.DEFAULT_USER, 7.0), quotas.stored());
                assertEquals(0L, Guarded.total(broker, "Faults"));
            }
        }
    }
}
