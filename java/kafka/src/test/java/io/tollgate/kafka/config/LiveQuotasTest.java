package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.kafka.log.Lines;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Uses the real engine with a window of an hour. So a user gets exactly its quota at once, and
 * nothing more during a test.
 */
class LiveQuotasTest {
    private static final int WITHOUT_LIMIT = 100;

    private final Lines lines = new Lines();
    private final LiveQuotas quotas = new LiveQuotas();
    private final Map<String, String> properties = new HashMap<>();
    private Tollgate engine;
    private long lastPid;

    @BeforeEach
    void brokersRate() {
        properties.put(Setting.RATE.key, "10");
    }

    @AfterEach
    void close() {
        lines.close();
        if (engine != null) {
            quotas.detach(engine);
            engine.close();
        }
    }

    private void attach() throws Exception {
        Settings settings = Settings.read(properties);
        engine = settings.engine();
        quotas.attach(engine, settings);
    }

    /**
     * Brings new producer IDs until one is refused, and returns how many were admitted. This uses
     * up the quota, so call it once per user.
     */
    private int admits(String user) {
        Principal principal = engine.intern(user, Clock.nowMs());
        int admitted = 0;
        while (admitted < WITHOUT_LIMIT
                && Decision.kind(engine.track(principal, ++lastPid, Clock.nowMs())) == Decision.ADMITTED) {
            admitted++;
        }
        return admitted;
    }

    private double perHour(String user) {
        return engine.stats(engine.intern(user, Clock.nowMs()), Clock.nowMs()).quotaPerHour();
    }

    @Test
    void a_quota_that_is_set_in_mode_off_says_so_and_is_kept_for_the_next_mode() throws Exception {
        attach();
        properties.put(Setting.MODE.key, "off");
        quotas.change(Settings.read(properties));
        quotas.set("alice", 5.0);
        properties.put(Setting.MODE.key, "enforce");
        quotas.change(Settings.read(properties));
        quotas.set("bob", 5.0);
        String changed = "Tollgate quota changed: user %s may use 5 new producer IDs per hour (producer_ids_rate)";
        assertEquals(
                List.of(
                        changed.formatted("alice") + ". This has no effect while producer.id.quota.mode = off",
                        changed.formatted("bob")),
                lines.soFar());
        assertEquals(5, admits("alice"));
    }

    @Test
    void a_users_quota_goes_before_the_default_users_and_that_before_the_brokers() throws Exception {
        attach();
        assertEquals(10, admits("u1"));
        assertEquals(10, quotas.defaultPerHour());
        quotas.setDefault(5.0);
        quotas.set("alice", 3.0);
        assertEquals(5, admits("u2"));
        assertEquals(5, quotas.defaultPerHour());
        assertEquals(3, admits("alice"));
        quotas.set("u3", 20.0);
        assertEquals(20, admits("u3"));
        quotas.set("u4", 2.0);
        quotas.set("u4", null);
        assertEquals(5, admits("u4"));
        quotas.setDefault(null);
        assertEquals(10, admits("u5"));
        assertEquals(3, perHour("alice"));
        assertEquals(
                List.of(
                        "Tollgate default quota changed: users without a quota of their own may use 5 new producer IDs"
                                + " per hour (producer_ids_rate of the default user)",
                        "Tollgate quota changed: user alice may use 3 new producer IDs per hour (producer_ids_rate)",
                        "Tollgate quota changed: user u3 may use 20 new producer IDs per hour (producer_ids_rate)",
                        "Tollgate quota changed: user u4 may use 2 new producer IDs per hour (producer_ids_rate)",
                        "Tollgate quota removed: the default quota applies to user u4 (producer_ids_rate)",
                        "Tollgate default quota changed: users without a quota of their own may use 10 new producer"
                                + " IDs per hour (producer.id.quota.default.rate)"),
                lines.soFar());
    }

    @Test
    void without_a_quota_there_is_no_limit() throws Exception {
        properties.remove(Setting.RATE.key);
        attach();
        assertTrue(Double.isNaN(quotas.defaultPerHour()));
        assertEquals(WITHOUT_LIMIT, admits("u1"));
        quotas.setDefault(4.0);
        assertEquals(4, admits("u2"));
        quotas.setDefault(null);
        assertEquals(WITHOUT_LIMIT, admits("u3"));
        assertTrue(Double.isNaN(quotas.defaultPerHour()));
        assertEquals(
                "Tollgate default quota changed: users without a quota of their own have no limit"
                        + " (producer.id.quota.default.rate)",
                lines.soFar().get(1));
    }

    @Test
    void a_change_holds_for_a_user_that_is_at_work() throws Exception {
        attach();
        assertEquals(10, admits("alice"));
        quotas.set("alice", 3_600_000.0);
        assertEquals(3_600_000, perHour("alice"));
        quotas.set("alice", 2.0);
        assertEquals(2, perHour("alice"));
        assertTrue(engine.stats(engine.intern("alice", Clock.nowMs()), Clock.nowMs())
                        .tokens()
                <= 2);
        quotas.set("alice", null);
        assertEquals(10, perHour("alice"));
        quotas.setDefault(7.0);
        assertEquals(7, perHour("alice"));
    }

    @Test
    void quotas_set_before_the_engine_exists_are_kept() throws Exception {
        quotas.set("alice", 1.0);
        quotas.set("alice", 3.0);
        quotas.set("bob", 1.0);
        quotas.set("bob", null);
        quotas.setDefault(1.0);
        quotas.setDefault(5.0);
        assertEquals(1, quotas.users());
        assertEquals(5, quotas.defaultPerHour());
        assertEquals(List.of(), lines.soFar());
        attach();
        assertEquals(3, admits("alice"));
        assertEquals(5, admits("bob"));
        assertEquals(2, lines.soFar().size(), lines.soFar().toString());
    }

    @Test
    void the_burst_is_the_brokers_setting() throws Exception {
        properties.put(Setting.BURST.key, "0");
        quotas.set("alice", 50.0);
        attach();
        quotas.setDefault(50.0);
        assertEquals(1, admits("alice"));
        assertEquals(1, admits("bob"));
    }

    @Test
    void a_repeated_change_does_nothing() throws Exception {
        attach();
        for (int i = 0; i < 2; i++) {
            quotas.set("alice", 3.0);
            quotas.setDefault(5.0);
        }
        for (int i = 0; i < 2; i++) {
            quotas.set("alice", null);
            quotas.setDefault(null);
        }
        assertEquals(4, lines.soFar().size(), lines.soFar().toString());
    }

    @Test
    void quotas_of_too_many_users_are_counted_with_one_line_and_have_the_default() throws Exception {
        properties.put(Setting.MAX_USERS.key, "3");
        attach();
        for (int i = 0; i < 6; i++) {
            quotas.set("u" + i, 2.0);
            quotas.set("u" + i, 2.0);
        }
        assertEquals(3, quotas.users());
        assertEquals(3, quotas.refused());
        assertEquals(
                List.of("Tollgate cannot apply producer_ids_rate of user u3: too many users have a quota of their own."
                        + " The default quota applies. Raise producer.id.quota.max.users or"
                        + " producer.id.quota.max.memory.bytes. Further users are only counted (JMX"
                        + " kafka.server:type=ProducerIds, attribute RefusedQuotas)"),
                lines.soFar().stream()
                        .filter(line -> line.contains("cannot apply"))
                        .toList());
        assertEquals(10, admits("u3"));
        assertEquals(2, admits("u0"));
        quotas.set("u0", 4.0);
        assertEquals(4, perHour("u0"), "one that has a place keeps it");
        quotas.set("u4", null);
        assertEquals(2, quotas.refused());
        quotas.set("u1", null);
        assertEquals(2, perHour("u3"), "the first that waits gets the place");
        assertEquals(3, quotas.users());
        assertEquals(1, quotas.refused());
    }

    @Test
    void too_many_quotas_before_the_engine_exists_are_refused() throws Exception {
        for (int i = 0; i < 50; i++) {
            quotas.set("u" + i, 2.0);
        }
        properties.put(Setting.MAX_USERS.key, "20");
        attach();
        assertEquals(20, quotas.users());
        assertEquals(30, quotas.refused());
        assertEquals(2, admits("u0"));
        assertEquals(
                1,
                lines.soFar().stream()
                        .filter(line -> line.contains("cannot apply"))
                        .count());
    }

    @Test
    void quotas_that_need_too_much_memory_are_refused() throws Exception {
        properties.put(Setting.MAX_USERS.key, "1000");
        properties.put(Setting.MAX_MEMORY.key, Integer.toString(1 << 20));
        attach();
        String prefix = "x".repeat(2_000);
        for (int i = 0; i < 1_000; i++) {
            quotas.set(prefix + i, 2.0);
        }
        long kept = quotas.users();
        assertTrue(kept > 50 && kept < 300, "kept " + kept + " in half of 1 MiB");
        assertEquals(1_000 - kept, quotas.refused());
        assertEquals(10, perHour(prefix + 999));
        quotas.set(prefix + 0, 3.0);
        assertEquals(1_000 - kept, quotas.refused(), "a change of a quota needs no memory");

        // The engine gives memory back in batches, when no call can be reading it any more.
        for (int i = 0; i < kept; i++) {
            quotas.set(prefix + i, null);
        }
        for (int i = 0; i < 1_000 && quotas.users() < kept / 2; i++) {
            quotas.retry();
        }
        assertTrue(quotas.users() >= kept / 2, "now " + quotas.users() + " where there were " + kept);
        assertEquals(1_000 - kept, quotas.users() + quotas.refused());
    }

    @ParameterizedTest
    @ValueSource(doubles = {0, -1, Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY})
    void an_invalid_quota_is_logged_once_and_counts_as_unset(double perHour) throws Exception {
        attach();
        quotas.set("alice", 3.0);
        quotas.setDefault(5.0);
        int before = lines.soFar().size();
        for (int i = 0; i < 2; i++) {
            quotas.set("alice", perHour);
            quotas.setDefault(perHour);
        }
        List<String> said = lines.soFar().subList(before, lines.soFar().size());
        assertEquals(
                "Tollgate ignores producer_ids_rate = " + perHour
                        + " of user alice: it must be above 0 (new producer IDs per"
                        + " hour for each user, on each broker)",
                said.get(0));
        assertEquals(
                "Tollgate ignores producer_ids_rate = " + perHour
                        + " of the default user: it must be above 0 (new producer IDs"
                        + " per hour for each user, on each broker)",
                said.get(2));
        assertEquals(4, said.size(), said.toString());
        assertEquals(10, perHour("alice"));
        quotas.set("alice", 3.0);
        assertEquals(3, perHour("alice"));
    }

    /** The engine accepts what the controller accepts. */
    @ParameterizedTest
    @ValueSource(doubles = {Double.MIN_VALUE, 0.5, 1e12, Double.MAX_VALUE})
    void each_number_above_0_is_a_valid_quota(double perHour) throws Exception {
        attach();
        quotas.set("alice", perHour);
        quotas.setDefault(perHour);
        assertEquals(perHour, perHour("alice"));
        assertEquals(perHour >= 1 ? WITHOUT_LIMIT : 1, admits("alice"));
        assertEquals(perHour >= 1 ? WITHOUT_LIMIT : 1, admits("bob"));
    }

    @Test
    void a_stored_quota_for_the_default_client_id_is_ignored_with_one_line() throws Exception {
        attach();
        for (int i = 0; i < 2; i++) {
            quotas.ignore("DefaultClientIdEntity", 3.0);
        }
        assertEquals(
                List.of("Tollgate ignores producer_ids_rate of DefaultClientIdEntity: " + LiveQuotas.NO_DEFAULT_CLIENT),
                lines.soFar());
        quotas.ignore("DefaultClientIdEntity", null);
        quotas.ignore("DefaultClientIdEntity", 3.0);
        assertEquals(2, lines.soFar().size());
        assertEquals(10, admits("app"));
    }

    @Test
    void an_unguarded_broker_keeps_nothing() throws Exception {
        quotas.set("alice", 3.0);
        assertFalse(quotas.isDisabled());
        quotas.disable();
        assertTrue(quotas.isDisabled());
        quotas.set("alice", 3.0);
        quotas.setDefault(3.0);
        assertEquals(0, quotas.users());
        assertTrue(Double.isNaN(quotas.defaultPerHour()));
    }

    @Test
    void a_closed_engine_is_left_alone_and_the_next_starts_anew() throws Exception {
        attach();
        quotas.set("alice", 3.0);
        quotas.detach(engine);
        engine.close();
        quotas.set("bob", 4.0);
        attach();
        assertEquals(10, admits("alice"));
        assertEquals(4, admits("bob"));
    }

    @Test
    void the_next_engine_gets_no_quota_for_which_the_last_one_had_no_room() throws Exception {
        properties.put(Setting.MAX_USERS.key, "1");
        attach();
        quotas.set("alice", 3.0);
        quotas.set("bob", 4.0);
        quotas.detach(engine);
        engine.close();
        attach();
        quotas.retry();
        assertEquals(10, admits("bob"));
    }

    @Test
    void a_broker_whose_quotas_are_off_does_not_offer_them() {
        assertTrue(quotas.isAvailable());
        assertFalse(LiveQuotas.none().isAvailable());
    }

    @Test
    void only_the_users_whose_quota_rises_are_reported() throws Exception {
        attach();
        List<String> raises = new ArrayList<>();
        quotas.onRaise((users, perHour) ->
                Stream.of("alice", "bob").filter(users).forEach(user -> raises.add(user + " " + perHour)));
        quotas.set("alice", 10.0);
        assertEquals(List.of(), raises, "that was her quota already");

        quotas.set("alice", 20.0);
        properties.put(Setting.RATE.key, "30");
        quotas.change(Settings.read(properties));
        quotas.setDefault(40.0);
        assertEquals(List.of("alice 20.0", "bob 30.0", "bob 40.0"), raises);
    }

    @Test
    void no_quota_is_lost_while_the_engine_is_made() throws Exception {
        int users = 2_000;
        Thread metadata = new Thread(() -> {
            for (int i = 0; i < users; i++) {
                quotas.set("u" + i, 1.0 + i);
            }
        });
        metadata.start();
        attach();
        metadata.join();
        assertEquals(users, quotas.users());
        for (int i = 0; i < users; i++) {
            assertEquals(1.0 + i, perHour("u" + i));
        }
    }
}
