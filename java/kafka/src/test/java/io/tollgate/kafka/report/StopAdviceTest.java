package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.ClientName;
import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.report.StopAdvice.Stop;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class StopAdviceTest {
    private final CurrentMode mode = new CurrentMode(Mode.ENFORCE);
    private final LiveQuotas quotas = new LiveQuotas();
    private final StopAdvice advice = new StopAdvice(mode, quotas, new QuotaCommand(Map::of));

    private Optional<Stop> after(String user, IntFunction<Client> client) {
        TopClients clients = new TopClients();
        for (int id = 0; id < 50; id++) {
            clients.add("shop", id, client.apply(id), 0);
        }
        return clients.suspect(user, 0).flatMap(advice::of);
    }

    /** @param clientId has # for the producer's number */
    private Optional<Stop> afterLeakOf(String clientId) {
        return after("shop", id -> FloodsTest.client(1, clientId.replace("#", Integer.toString(id))));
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
                "zero\0byte",
                "long".repeat(50),
                "long-".repeat(15) + "#-and-some-more");
    }

    @ParameterizedTest
    @MethodSource("clientIds")
    void a_shell_hands_on_a_name_that_matches_the_leak_and_no_bystander(String clientId) throws Exception {
        Stop stop = afterLeakOf(clientId).orElseThrow();
        assertTrue(stop.command().matches("[ -~]+") && !stop.command().contains("  "), stop.command());
        assertFalse(stop.effect().contains("\n"), stop.effect());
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
        assertTrue(name.matches(clientId.replace("#", "4711")), name::toString);
        assertFalse(name.matches("billing"), name::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "#", "#-#"})
    void ids_that_tell_no_application_apart_get_no_command(String clientId) {
        assertEquals(Optional.empty(), afterLeakOf(clientId));
    }

    /** A quota would only slow a job such as Flink's, which needs each of its IDs. */
    @Test
    void transactional_producers_get_no_command() {
        assertEquals(
                Optional.empty(),
                after("shop", id -> FloodsTest.client(1, "sink-" + id).asTransactional()));
    }

    @Test
    void it_never_raises_a_limit_or_repeats_one() {
        quotas.set("shop", 101.0);
        assertTrue(afterLeakOf("checkout-#").isPresent());
        quotas.setOfClient(Users.named("shop"), "checkout-*", 100.0);
        assertEquals(Optional.empty(), afterLeakOf("checkout-#"));
        quotas.set("shop", 50.0);
        assertEquals(Optional.empty(), afterLeakOf("billing"));
    }

    @Test
    void a_leak_of_many_users_gets_one_quota_unless_the_default_users_would_come_first() {
        IntFunction<Client> client = id -> FloodsTest.client(id, "checkout");
        String command = after(TopClients.ALL_USERS, client).orElseThrow().command();
        assertTrue(command.endsWith("=100 --entity-type clients --entity-name checkout"), command);
        quotas.setDefault(1e6);
        assertEquals(Optional.empty(), after(TopClients.ALL_USERS, client));
    }

    @Test
    void it_says_what_it_costs_and_if_the_mode_throttles_nobody() {
        assertTrue(afterLeakOf("checkout").orElseThrow().effect().endsWith("messages can then fail"));
        assertTrue(afterLeakOf("producer-#").orElseThrow().effect().endsWith("with this default ID"));
        mode.set(Mode.PACK);
        assertTrue(afterLeakOf("checkout").orElseThrow().effect().endsWith("only in mode enforce"));
    }
}
