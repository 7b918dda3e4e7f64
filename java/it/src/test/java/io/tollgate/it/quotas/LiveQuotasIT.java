package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.ManualShell;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaConfigs;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.Flood;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.management.JMException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas that are set, changed and removed while the broker serves. */
@Ci
class LiveQuotasIT {
    private static final int WINDOW_S = 4;
    private static final double BROKERS_RATE = 36_000;
    private static final String[] ALICE = {"--entity-type", "users", "--entity-name", "alice"};
    private static final String[] DEFAULT = {"--entity-type", "users", "--entity-default"};
    private static BrokerProcess broker;
    private static QuotaAdmin quotas;
    private static Jmx jmx;

    @BeforeAll
    static void start() throws Exception {
        broker = Guarded.broker("live")
                .users("alice", "bob", "carol")
                .property(Guarded.RATE, Integer.toString((int) BROKERS_RATE))
                .property(Guarded.WINDOW, Integer.toString(WINDOW_S))
                .property(Guarded.MAX_THROTTLE, "100")
                .start();
        quotas = new QuotaAdmin(broker);
        jmx = broker.openJmx();
        broker.createTopic("live", 1);
    }

    @AfterAll
    static void end() {
        jmx.close();
        broker.close();
    }

    private static double quotaOf(String user) throws IOException, JMException {
        return (Double) jmx.attribute(Guarded.TOTALS + ",user=" + user, "QuotaPerHour");
    }

    private static long of(String user, String attribute) throws IOException, JMException {
        return (Long) jmx.attribute(Guarded.TOTALS + ",user=" + user, attribute);
    }

    private static Object total(String attribute) throws IOException, JMException {
        return jmx.attribute(Guarded.TOTALS, attribute);
    }

    /**
     * A quota that is in force while a user's flood runs. Checks that the flood stays within it
     * from here on.
     */
    private static final class InForce {
        private final String user;
        private final double perHour;
        private final long admitted;
        private final long throttled;
        private final long start = System.nanoTime();

        InForce(String user, double perHour) throws Exception {
            this.user = user;
            this.perHour = perHour;
            Eventually.assertEquals(perHour, () -> quotaOf(user));
            admitted = of(user, "Admitted");
            throttled = of(user, "Throttled");
        }

        /** Waits until {@code more} requests were throttled, and checks the quota. */
        void throttles(int more) throws Exception {
            Eventually.assertAtLeast(throttled + more, () -> of(user, "Throttled"));
            isKept();
        }

        /** Waits until {@code more} producer IDs were admitted, and checks the quota. */
        void admits(int more) throws Exception {
            Eventually.assertAtLeast(admitted + more, () -> of(user, "Admitted"));
            isKept();
        }

        long throttledSince() throws Exception {
            return of(user, "Throttled") - throttled;
        }

        private void isKept() throws Exception {
            long now = of(user, "Admitted") - admitted;
            double perSecond = perHour / 3_600;
            double most = Math.max(1, perSecond * WINDOW_S) + perSecond * (System.nanoTime() - start) / 1e9;
            assertTrue(
                    now <= most,
                    user + " got " + now + " IDs through, but a quota of " + perHour + " per hour allows " + most);
        }
    }

    @Test
    void the_admitted_rate_follows_the_quota_while_floods_run() throws Exception {
        int linesBefore = quotas.lines().size();
        try (Flood alice = Flood.steady(broker, "alice", "live", 1, 1_000_000, 100, 100_000);
                Flood bob = Flood.steady(broker, "bob", "live", 1, 2_000_000, 100, 100_000)) {
            new InForce("alice", BROKERS_RATE).throttles(5);

            quotas.set(QuotaAdmin.user("alice"), 1);
            new InForce("alice", 1).throttles(10);
            new InForce("bob", BROKERS_RATE).admits(10);

            quotas.set(QuotaAdmin.user("alice"), 180_000);
            new InForce("alice", 180_000).admits(50);

            quotas.set(QuotaAdmin.DEFAULT_USER, 2);
            new InForce("bob", 2).throttles(10);
            new InForce("alice", 180_000).admits(50);
            assertEquals(2.0, total("DefaultQuotaPerHour"));

            quotas.set(QuotaAdmin.DEFAULT_USER, 1e9);
            InForce open = new InForce("bob", 1e9);
            open.admits(50);
            assertTrue(
                    open.throttledSince() <= 1,
                    "throttled " + open.throttledSince() + " under a quota that nobody reaches");

            quotas.remove(QuotaAdmin.user("alice"));
            new InForce("alice", 1e9).admits(50);

            quotas.remove(QuotaAdmin.DEFAULT_USER);
            new InForce("alice", BROKERS_RATE).throttles(5);
            new InForce("bob", BROKERS_RATE).throttles(5);
            assertEquals(BROKERS_RATE, total("DefaultQuotaPerHour"));
            assertEquals(0L, total("OwnQuotas"));
            assertTrue(alice.totals().refused() > 0 && bob.totals().refused() > 0, "the clients saw refusals");
        }
        assertEquals(0L, total("Faults"));
        assertEquals(Map.of(), quotas.stored());
        List<String> lines = quotas.lines();
        assertEquals(
                List.of(
                        "Tollgate quota changed: user alice may use 1 new producer IDs per hour (producer_ids_rate)",
                        "Tollgate quota changed: user alice may use 180000 new producer IDs per hour"
                                + " (producer_ids_rate)",
                        "Tollgate default quota changed: users without a quota of their own"
                                + " may use 2 new producer IDs per hour" + " (producer_ids_rate of the default user)",
                        "Tollgate default quota changed: users without a quota of their own"
                                + " may use 1000000000 new producer IDs per hour"
                                + " (producer_ids_rate of the default user)",
                        "Tollgate quota removed: the default quota applies to user alice (producer_ids_rate)",
                        "Tollgate default quota changed: users without a quota of their own"
                                + " may use 36000 new producer IDs per hour" + " (producer.id.quota.default.rate)"),
                lines.subList(linesBefore, lines.size()),
                "each change is logged once, although this node is broker and controller");
    }

    @Test
    void the_controller_refuses_invalid_quotas_and_stores_none() throws Exception {
        Map<Double, String> refusals = Map.of(
                0.0,
                "Quota producer_ids_rate must be greater than 0",
                -1.0,
                "Quota producer_ids_rate must be greater than 0",
                Double.NaN,
                "Quota producer_ids_rate must be a finite number",
                Double.POSITIVE_INFINITY,
                "Quota producer_ids_rate must be a finite number");
        for (Map.Entry<Double, String> refused : refusals.entrySet()) {
            for (Map<String, String> entity : List.of(QuotaAdmin.user("carol"), QuotaAdmin.DEFAULT_USER)) {
                assertEquals(
                        refused.getValue(),
                        assertThrows(InvalidRequestException.class, () -> quotas.set(entity, refused.getKey()))
                                .getMessage());
            }
        }
        assertEquals(
                "Invalid configuration key producer_ids_rates",
                assertThrows(
                                InvalidRequestException.class,
                                () -> quotas.alter(QuotaAdmin.user("carol"), "producer_ids_rates", 1.0))
                        .getMessage());
        assertEquals(
                "Invalid configuration key producer_ids_rate",
                assertThrows(InvalidRequestException.class, () -> quotas.set(Map.of("ip", "127.0.0.1"), 1))
                        .getMessage());
        assertEquals(Map.of(), quotas.stored());
    }

    @Test
    void a_quota_for_a_client_id_holds_or_is_rejected() throws Exception {
        new ClientEntities(broker, "live").assertEachHoldsOrIsRejected();
    }

    /**
     * Runs the commands of docs/quotas.md with the agent in KAFKA_OPTS. {@code EachVersionIT} sets
     * a user's quota in the same way.
     */
    @Test
    void kafka_configs_shows_changes_and_removes_quotas(@TempDir Path temp) throws Exception {
        KafkaConfigs configs = new KafkaConfigs(broker, temp);
        quotas.set(QuotaAdmin.user("alice"), 50);
        assertSucceeded(
                "Completed updating default config for users in the cluster.",
                configs.guarded(with(DEFAULT, "--alter", "--add-config", "producer_ids_rate=60")));
        assertSucceeded(
                "Quota configs for the default user-principal are producer_ids_rate=60.0\n"
                        + "Quota configs for user-principal 'alice' are producer_ids_rate=50.0",
                configs.guarded("--describe", "--entity-type", "users"));
        Eventually.assertEquals(60.0, () -> total("DefaultQuotaPerHour"));

        assertSucceeded(
                "Completed updating config for user alice.",
                configs.guarded(with(ALICE, "--alter", "--delete-config", "producer_ids_rate")));
        Map<Map<String, String>, Double> left = Map.of(QuotaAdmin.DEFAULT_USER, 60.0);
        assertEquals(left, quotas.stored());
        Eventually.assertEquals(0L, () -> total("OwnQuotas"));

        KafkaConfigs.Result refused = configs.guarded(with(ALICE, "--alter", "--add-config", "producer_ids_rate=-50"));
        assertEquals(1, refused.exitCode());
        assertTrue(
                refused.output().contains("InvalidRequestException: Quota producer_ids_rate must be greater than 0"),
                refused.output());
        assertEquals(
                new KafkaConfigs.Result(1, "Cannot parse quota configuration value for producer_ids_rate: many"),
                configs.guarded(with(ALICE, "--alter", "--add-config", "producer_ids_rate=many")));
        assertEquals(
                new KafkaConfigs.Result(
                        1,
                        "Only quota and SCRAM credential configs can be added for 'users' using"
                                + " --bootstrap-server. Unexpected config names: producer_ids_rate"),
                configs.stock(with(ALICE, "--alter", "--add-config", "producer_ids_rate=50")));
        assertEquals(left, quotas.stored());
        quotas.remove(QuotaAdmin.DEFAULT_USER);
        assertEquals(0L, total("Faults"));
    }

    /** An operator copies this command when producers are refused and it must stop at once. */
    @Test
    void the_first_command_of_the_troubleshooting_page_lets_all_producers_pass(@TempDir Path temp) throws Exception {
        String command = Files.readString(BuildTree.repository().resolve("docs/troubleshooting.md"))
                .split("```sh\n")[1]
                .split("```")[0];
        ManualShell shell = new ManualShell(broker, temp, Duration.ofMinutes(1));
        shell.run(command);
        Eventually.assertEquals("pack", () -> total("Mode"));
        shell.run(command.replaceFirst("--add-config (\\S+)=pack", "--delete-config $1"));
        Eventually.assertEquals("enforce", () -> total("Mode"));
    }

    private static void assertSucceeded(String output, KafkaConfigs.Result result) {
        assertEquals(new KafkaConfigs.Result(0, output), result);
    }

    private static String[] with(String[] entity, String... action) {
        return Stream.concat(Stream.of(action), Stream.of(entity)).toArray(String[]::new);
    }
}
