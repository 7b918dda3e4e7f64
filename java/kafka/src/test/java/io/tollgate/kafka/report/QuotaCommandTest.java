package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Account;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QuotaCommandTest {
    @Test
    void it_sets_the_quota_of_a_user_or_of_a_client_id() {
        QuotaCommand raise = new QuotaCommand(() -> Map.of("listeners", "PLAINTEXT://kafka1:9092"));
        assertEquals(
                "kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config producer_ids_rate=200"
                        + " --entity-type users --entity-name alice",
                raise.of(Account.ofUser("alice"), 200));
        assertEquals(
                "kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config producer_ids_rate=0.5"
                        + " --entity-type users --entity-name 'CN=a b, O=x'",
                raise.of(Account.ofUser("CN=a b, O=x"), 0.5));
        assertEquals(
                "kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config producer_ids_rate=20000000000"
                        + " --entity-type users --entity-name=-x",
                raise.of(Account.ofUser("-x"), 2e10));
        assertEquals(
                "kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config producer_ids_rate=1"
                        + " --entity-type users --entity-name shop --entity-type clients --entity-name 'checkout-*'",
                raise.of(new Account("shop", "checkout-*"), 1));
        assertEquals(
                "LC_ALL=C.UTF-8 kafka-configs.sh --bootstrap-server kafka1:9092 --alter --add-config"
                        + " producer_ids_rate=1 --entity-type clients --entity-name $'B\\303\\274ro'",
                raise.of(new Account(null, "Büro"), 1));
    }

    /**
     * ManualCommandsTest shows that the manual's variables keep the broker's options from a tool.
     */
    @Test
    void the_command_empties_the_same_variables_as_the_manual() throws Exception {
        String page = Files.readString(Path.of("../../docs/install.md"));
        String function = page.split("clean_env\\(\\) \\{\\s+env ")[1];
        String inManual = function.split(" \"\\$@\"")[0].replaceAll("\\\\\n *", "");
        assertEquals(inManual, QuotaCommand.ENVIRONMENT.replaceFirst("'?-javaagent:.*", ""));
    }

    /** The shell must pass on exactly the name, whatever characters it has. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "alice",
                "o'neil",
                "CN=alice, O=\"a b\"",
                "$HOME `id` $(id)",
                "a\\nb",
                "new\nline",
                "tab\tand 'quote' \\ \u001b[31m",
                "späte 中",
                "*?",
                "!!",
                "~",
                "a  b\n1",
                "#x",
                ";true",
                "",
                "\u202eecila\nx"
            })
    void the_name_reaches_the_command_as_it_is(String user) throws Exception {
        String command = new QuotaCommand(Map::of).of(Account.ofUser(user), 1);
        assertTrue(command.matches("([!-~]+ ?)+"), command);
        // kafka-configs.sh is replaced by printf, and all but the last word is dropped.
        Process shell =
                new ProcessBuilder("bash", "-c", "kafka-configs.sh() { printf %s \"${@: -1}\"; }; " + command).start();
        shell.getOutputStream().close();
        assertEquals(user, new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        assertEquals(0, shell.waitFor());
    }

    @Test
    void it_says_where_this_broker_is_found() {
        assertEquals("localhost:9092", bootstrap(Map.of()));
        assertEquals("localhost:9094", bootstrap(Map.of("listeners", "PLAINTEXT://:9094")));
        assertEquals("localhost:9094", bootstrap(Map.of("listeners", "PLAINTEXT://0.0.0.0:9094")));
        assertEquals(
                "b1:9093",
                bootstrap(Map.of(
                        "listeners",
                        "CONTROLLER://:9095, SASL_SSL://b1:9093,PLAINTEXT://b1:9092",
                        "controller.listener.names",
                        "CONTROLLER")));
        assertEquals("[::1]:9092", bootstrap(Map.of("listeners", "A://:1", "advertised.listeners", "A://[::1]:9092")));
        for (String odd : List.of("", ",", "x", "://")) {
            assertEquals("localhost:9092", bootstrap(Map.of("listeners", odd)));
        }
    }

    @Test
    void it_follows_a_change_of_the_listeners() {
        Map<String, String> properties = new HashMap<>(Map.of("listeners", "A://old:1"));
        QuotaCommand raise = new QuotaCommand(() -> properties);
        properties.put("listeners", "A://new:1");
        assertTrue(raise.of(Account.ofUser("alice"), 1).contains("new:1"));
    }

    private static String bootstrap(Map<String, String> properties) {
        String command = new QuotaCommand(() -> properties).of(Account.ofUser("alice"), 1);
        assertFalse(command.contains("\n"));
        return command.replaceFirst(".*--bootstrap-server (\\S+) .*", "$1");
    }

    @Test
    void it_names_no_listener_of_brokers_if_there_is_one_for_clients() {
        Map<String, String> strimzi = new HashMap<>(Map.of(
                "advertised.listeners", "REPLICATION-9091://b:9091,TLS-9093://b:9093",
                "inter.broker.listener.name", "replication-9091"));
        assertEquals("b:9093", bootstrap(strimzi));

        strimzi.put("advertised.listeners", "CONTROLPLANE-9090://b:9090,REPLICATION-9091://b:9091,PLAIN-9092://b:9092");
        strimzi.put("control.plane.listener.name", "CONTROLPLANE-9090");
        assertEquals("b:9092", bootstrap(strimzi));

        assertEquals("b:1", bootstrap(Map.of("listeners", "ONLY://b:1", "inter.broker.listener.name", "ONLY")));
    }
}
