package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.clients.ClientsRig;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.StopAdvice.Stop;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class StopAdviceTest extends ClientsRig {
    private final CurrentMode mode = new CurrentMode(Mode.ENFORCE);
    private final Map<String, String> properties = new HashMap<>();
    private final StopAdvice advice = new StopAdvice(mode, quotas, new QuotaCommand(() -> properties));

    private Stop stop() {
        return advice.of(producers.leaks().get(0));
    }

    /** @param clientId has # for the producer's number */
    private Stop afterLeakOf(String clientId) {
        bring("shop", 1_100, id -> client(1, clientId.replace("#", Integer.toString(id))));
        return stop();
    }

    private static void assertNoCommand(String why, Stop stop) {
        assertNull(stop.command(), stop.text());
        assertTrue(stop.text().contains(why), stop.text());
    }

    static Stream<String> clientIds() {
        return Stream.of(
                "checkout",
                "checkout-#",
                "b*",
                "*",
                "-x",
                "a  b'; touch $HOME `id` \"#\"",
                "new\nline \u001b[2J \u202e",
                "заказы-#",
                "DOMAIN\\#",
                "long".repeat(50),
                "long-".repeat(15) + "#-and-some-more");
    }

    @ParameterizedTest
    @MethodSource("clientIds")
    void a_shell_hands_on_a_name_that_matches_the_leak_and_no_bystander(String clientId) throws Exception {
        Stop stop = afterLeakOf(clientId);
        assertTrue(stop.command().matches("[ -~]+") && !stop.command().contains("  "), stop.command());
        assertFalse(stop.text().contains("\n"), stop.text());
        String script = "kafka-configs.sh() { printf '%s\\0' \"$@\"; }; " + stop.command();
        Process shell = new ProcessBuilder("bash", "-c", script).start();
        List<String> words = List.of(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .replace("--entity-name=", "--entity-name\0")
                .split("\0"));
        assertEquals(0, shell.waitFor());
        assertEquals(
                "producer_ids_rate=100 --entity-type users --entity-name shop --entity-type clients --entity-name",
                String.join(" ", words.subList(4, words.size() - 1)));
        ClientName name = ClientName.parse(words.get(words.size() - 1));
        assertTrue(name.matches(clientId.replace("#", "4711")), name::name);
        assertFalse(name.matches(clientId.replace("#", "api") + "-worker"), name::name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "#", "#-#"})
    void ids_that_tell_no_application_apart_get_no_command(String clientId) {
        assertNoCommand("no word that tells it from other applications", afterLeakOf(clientId));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void neither_do_ids_with_a_zero_byte_or_beyond_the_length_that_is_kept(int length) {
        assertNoCommand("cannot name", afterLeakOf(length == 0 ? "zero\0byte" : "long".repeat(length)));
    }

    /** A quota would only slow a job such as Flink's, which needs each of its IDs. */
    @Test
    void transactional_producers_get_no_command() {
        bring(1_000, id -> client(1, "sink-" + id).asTransactional());
        assertNoCommand("only delays transactional producers", stop());
    }

    @Test
    void it_never_raises_a_limit_or_repeats_one() {
        quotas.set("shop", 101.0);
        assertTrue(afterLeakOf("checkout-#").command().endsWith("'checkout-{number}'"));
        quotas.set("shop", 50.0);
        assertNoCommand("Keep that quota", stop());
        quotas.setOfClient(Users.named("shop"), "checkout-*", 101.0);
        assertTrue(stop().command().endsWith("'checkout-{number}'"));
        quotas.setOfClient(Users.named("shop"), "checkout-*", 100.0);
        assertNoCommand("Keep that quota", stop());
    }

    @Test
    void it_prints_no_command_that_another_quota_would_override() {
        quotas.setOfClient(Users.named("shop"), "checkout-7*", 1e6);
        bring("shop", 1_000, id -> client(1, "checkout-7" + id));
        assertNoCommand("would come first", stop());
    }

    @Test
    void a_leak_of_many_users_gets_one_quota_unless_the_default_users_would_come_first() {
        for (int pod = 0; pod < 1_000; pod++) {
            bring("pod-" + pod, 1, id -> client(1, "checkout"));
        }
        String command = stop().command();
        assertTrue(command.endsWith("=100 --entity-type clients --entity-name checkout"), command);
        quotas.setDefault(1e6);
        assertNoCommand("would come first", stop());
    }

    @Test
    void it_says_what_it_costs_whom_it_hits_and_if_the_mode_throttles_nobody() {
        bring("shop", 1, id -> client(2, "checkout").writingTo("bills"));
        String text = afterLeakOf("checkout").text();
        assertTrue(text.contains("messages can then fail. All applications with this ID share the quota"), text);
        assertTrue(text.endsWith("also hit 10.0.0.2 client.id \"checkout\"" + JAVA + " in topic bills"), text);
        mode.set(Mode.PACK);
        assertTrue(stop().text().contains("only in mode enforce"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PLAINTEXT://a:1      |                                       | false
            SASL_SSL://a:1       |                                       | true
            out://a:1,IN://a:2   | IN:PLAINTEXT, OUT:sasl_plaintext      | true
            SSL://a:1            | SSL:PLAINTEXT                         | false
            """)
    void it_says_how_to_log_in_if_the_listener_needs_that(String listeners, String protocols, boolean needsLogin) {
        properties.put("listeners", listeners);
        properties.put("listener.security.protocol.map", protocols);
        assertEquals(needsLogin, afterLeakOf("checkout").text().contains("add --command-config"));
    }

    @Test
    void the_log_repeats_a_leak_each_half_hour_and_says_when_it_is_over() {
        LeakLog log = new LeakLog(producers, advice);
        try (Lines lines = new Lines()) {
            forMinutes(80, () -> {
                bring(nowMs < 40 * MINUTE ? 1_000 : 0, id -> client(1, "checkout"));
                log.update(nowMs);
            });
            assertEquals(3, lines.soFar().size(), lines.soFar()::toString);
            assertTrue(lines.soFar().get(1).startsWith("Tollgate sees a flood of new producer IDs from user alice,"));
            assertEquals(
                    "Tollgate no longer counts client.id \"checkout\" of user alice as a leak",
                    lines.soFar().get(2));
        }
    }

    @Test
    void many_leaks_do_not_flood_the_log() {
        LeakLog log = new LeakLog(producers, advice);
        try (Lines lines = new Lines()) {
            for (int user = 0; user < 2 * LeakLog.MAX_LEAKS; user++) {
                bring("user-" + user, 1_000, id -> client(1, "checkout"));
                log.update(nowMs);
            }
            assertEquals(LeakLog.MAX_LEAKS, lines.soFar().size());
        }
    }
}
