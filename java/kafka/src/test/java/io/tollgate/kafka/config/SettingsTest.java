package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
    private static String refusal(String key, String value) {
        return assertThrows(Settings.Refused.class, () -> Settings.read(Map.of(key, value)))
                .getMessage();
    }

    @Test
    void defaults_are_the_kips() throws Exception {
        Settings settings = Settings.read(Map.of());
        assertEquals("mode enforce, no default quota, window 3600 s in 4 layers", settings.toString());
        assertEquals(900_000, settings.sweepMs(), "one layer period");
        assertEquals(30_000, settings.whole(Setting.MAX_THROTTLE));
        assertEquals(10_000, settings.maxUsers());
        assertEquals(0, settings.whole(Setting.MAX_DELAY), "none waits");
        assertEquals(1_000, settings.whole(Setting.MAX_DELAYED));
        assertEquals(64 << 20, settings.whole(Setting.MAX_DELAYED_BYTES));
        assertEquals(List.of(), settings.warnings());
    }

    @Test
    void sweeps_follow_the_layer_period_unless_set() throws Exception {
        assertEquals(
                1_250,
                Settings.read(Map.of(Setting.WINDOW.key, "10", Setting.LAYERS.key, "8"))
                        .sweepMs());
        assertEquals(7, Settings.read(Map.of(Setting.SWEEP.key, "7")).sweepMs());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "producer.id.quota.window.size.seconds | 0 | 1 to 2592000 (seconds)",
                "producer.id.quota.window.size.seconds | 2592001 | 1 to 2592000 (seconds)",
                "producer.id.quota.window.size.seconds | 1.5 | 1 to 2592000 (seconds)",
                "producer.id.quota.window.size.seconds | 99999999999999999999 | 1 to 2592000 (seconds)",
                "producer.id.quota.window.size.seconds | an hour | 1 to 2592000 (seconds)",
                "producer.id.quota.cache.layer.count | 2 | 3 to 64 (layers)",
                "producer.id.quota.cache.layer.count | 65 | 3 to 64 (layers)",
                "producer.id.quota.cache.layer.count | '' | 3 to 64 (layers)",
                "producer.id.quota.cache.false.positive.rate | 0 | 0.000001 to 0.5 (share of new producer IDs)",
                "producer.id.quota.cache.false.positive.rate | 0.51 | 0.000001 to 0.5 (share of new producer IDs)",
                "producer.id.quota.cache.false.positive.rate | NaN | 0.000001 to 0.5 (share of new producer IDs)",
                "producer.id.quota.cache.cleanup.scheduler.interval.ms | 0 | 1 to 2592000000 (milliseconds)",
                "producer.id.quota.cache.cleanup.scheduler.interval.ms | -1 | 1 to 2592000000 (milliseconds)",
                "producer.id.quota.default.rate | 0 | above 0 (new producer IDs per hour for each user,"
                        + " on each broker)",
                "producer.id.quota.default.rate | -3 | above 0 (new producer IDs per hour for each user,"
                        + " on each broker)",
                "producer.id.quota.default.rate | NaN | above 0 (new producer IDs per hour for each user,"
                        + " on each broker)",
                "producer.id.quota.default.rate | Infinity | above 0 (new producer IDs per hour for each user,"
                        + " on each broker)",
                "producer.id.quota.default.rate | unlimited | above 0 (new producer IDs per hour for each user,"
                        + " on each broker)",
                "producer.id.quota.burst | 1.01 | 0 to 1 (share of a window's worth of the rate)",
                "producer.id.quota.burst | -0.1 | 0 to 1 (share of a window's worth of the rate)",
                "producer.id.quota.limiter | token_bucket | token-bucket or windowed",
                "producer.id.quota.limiter | sliding | token-bucket or windowed",
                "producer.id.quota.mode | on | enforce, pack, observe or off",
                "producer.id.quota.max.throttle.ms | 0 | 1 to 86400000 (milliseconds)",
                "producer.id.quota.max.throttle.ms | 86400001 | 1 to 86400000 (milliseconds)",
                "producer.id.quota.max.delay.ms | -1 | 0 to 10000 (milliseconds)",
                "producer.id.quota.max.delay.ms | 10001 | 0 to 10000 (milliseconds)",
                "producer.id.quota.max.delayed.requests | 0 | 1 to 100000 (requests)",
                "producer.id.quota.max.delayed.requests | 100001 | 1 to 100000 (requests)",
                "producer.id.quota.max.delayed.bytes | 0 | 1 to 1099511627776 (bytes)",
                "producer.id.quota.max.delayed.bytes | 1099511627777 | 1 to 1099511627776 (bytes)",
                "producer.id.quota.max.users | 0 | 1 to 1000000 (users)",
                "producer.id.quota.max.users | 1000001 | 1 to 1000000 (users)",
                "producer.id.quota.max.memory.bytes | 1048575 | 1048576 to 1099511627776 (bytes)",
                "producer.id.quota.max.memory.bytes | 1099511627777 | 1048576 to 1099511627776 (bytes)",
            })
    void each_setting_out_of_range_is_named_with_value_and_range(String key, String value, String range) {
        assertEquals(key + " = " + value + ": must be " + range, refusal(key, value));
    }

    @Test
    void one_line_names_all_refused_settings() {
        Map<String, String> both = new TreeMap<>(Map.of(Setting.LAYERS.key, "65", Setting.MODE.key, "on"));
        String message =
                assertThrows(Settings.Refused.class, () -> Settings.read(both)).getMessage();
        assertEquals(
                "producer.id.quota.cache.layer.count = 65: must be 3 to 64 (layers); "
                        + "producer.id.quota.mode = on: must be enforce, pack, observe or off",
                message);
    }

    @Test
    void values_are_read_as_kafka_hands_them_over() throws Exception {
        Settings settings = Settings.read(Map.of(
                Setting.RATE.key,
                " 0.5 ",
                Setting.MODE.key,
                "Observe",
                Setting.WINDOW.key,
                60,
                "log.dirs",
                "/somewhere"));
        assertEquals(
                "mode observe, default quota 0.5 new producer IDs per hour for each user, window 60 s in 4 layers",
                settings.toString());
        assertEquals(Mode.OBSERVE, settings.mode());
    }

    @Test
    void the_line_that_says_it_guards_names_the_waits() throws Exception {
        assertEquals(
                "mode enforce, no default quota, requests wait up to 250 ms for a token, window 3600 s in 4 layers",
                Settings.read(Map.of(Setting.MAX_DELAY.key, "250")).toString());
    }

    /**
     * Four in four seconds, all at once: two seconds later a bucket has two tokens again, a window
     * has room for none.
     */
    @Test
    void the_limiter_setting_reaches_the_engine() throws Exception {
        Map<String, String> properties = new HashMap<>(Map.of(Setting.RATE.key, "3600", Setting.WINDOW.key, "4"));
        assertEquals(2, admittedAgain(Settings.read(properties)));
        properties.put(Setting.LIMITER.key, "Token-Bucket");
        assertEquals(
                "mode enforce, default quota 3600 new producer IDs per hour for each user, window 4 s in 4 layers",
                Settings.read(properties).toString());
        properties.put(Setting.LIMITER.key, "windowed");
        assertEquals(
                "mode enforce, default quota 3600 new producer IDs per hour for each user, limiter windowed,"
                        + " window 4 s in 4 layers",
                Settings.read(properties).toString());
        assertEquals(0, admittedAgain(Settings.read(properties)));
    }

    /**
     * The broker's clock is monotonic, so late times are no correction, however long they go on.
     */
    @Test
    void late_times_do_not_refill_the_quota() throws Exception {
        long day = 86_400_000;
        try (Tollgate engine = Settings.read(Map.of()).engine()) {
            engine.setDefaultQuota(1, 0.0, 2 * day);
            Principal alice = engine.intern("alice", 2 * day);
            engine.track(alice, 0, 2 * day);
            for (long minute = 1; minute <= 180; minute++) {
                engine.track(alice, minute, day + minute * 60_000);
            }
            assertEquals(1, engine.totals(2 * day).stats().admitted());
        }
    }

    private static long admittedAgain(Settings settings) throws Settings.Refused {
        try (Tollgate engine = settings.engine()) {
            Principal alice = engine.intern("alice", 0);
            for (long pid = 0; pid < 10; pid++) {
                engine.track(alice, pid, 0);
            }
            assertEquals(4, engine.totals(0).stats().admitted());
            for (long pid = 10; pid < 20; pid++) {
                engine.track(alice, pid, 2_000);
            }
            return engine.totals(2_000).stats().admitted() - 4;
        }
    }

    @Test
    void unknown_names_under_the_prefix_are_warned_about_with_the_nearest_one() throws Exception {
        Settings settings = Settings.read(Map.of(
                "producer.id.quota.default.rates",
                "5",
                "producer.id.expiration.ms",
                "9",
                "producer.id.quota.window.size.second",
                "7"));
        assertEquals(
                List.of(
                        "Tollgate ignores the unknown setting producer.id.quota.default.rates."
                                + " Did you mean producer.id.quota.default.rate?",
                        "Tollgate ignores the unknown setting producer.id.quota.window.size.second."
                                + " Did you mean producer.id.quota.window.size.seconds?"),
                settings.warnings());
    }

    @Test
    void each_setting_is_known_and_is_proposed_for_a_typo_in_it() {
        for (Setting setting : Setting.values()) {
            assertEquals(
                    List.of(), Settings.readLeniently(Map.of(setting.key, "1")).warnings());
            String typo = setting.key.replaceFirst(".(.)$", "_$1");
            String warning =
                    Settings.readLeniently(Map.of(typo, "1")).warnings().get(0);
            assertTrue(warning.endsWith("Did you mean " + setting.key + "?"), warning);
        }
    }

    /** The engine accepts both ends of each range in {@link Setting}. */
    @ParameterizedTest
    @CsvSource({
        "WINDOW,1",
        "WINDOW,2592000",
        "LAYERS,3",
        "LAYERS,64",
        "FALSE_POSITIVE_RATE,0.000001",
        "FALSE_POSITIVE_RATE,0.5",
        "RATE,1e-9",
        "RATE,1e12",
        "BURST,0",
        "BURST,1",
        "MAX_THROTTLE,1",
        "MAX_THROTTLE,86400000",
        "MAX_USERS,1",
        "MAX_MEMORY,1099511627776",
    })
    void the_engine_takes_the_ends_of_each_range(Setting setting, String value) throws Exception {
        Map<String, String> properties = new HashMap<>(Map.of(Setting.RATE.key, "10"));
        properties.put(setting.key, value);
        try (Tollgate engine = Settings.read(properties).engine()) {
            assertNotNull(engine.totals(0));
        }
    }

    /** One limit depends on two settings, so the engine checks it. */
    @Test
    void the_engine_refuses_more_users_than_the_memory_holds() throws Exception {
        Settings settings = Settings.read(Map.of(Setting.MAX_USERS.key, "1000000", Setting.MAX_MEMORY.key, "1048576"));
        String message = assertThrows(Settings.Refused.class, settings::engine).getMessage();
        assertEquals(
                "producer.id.quota.max.users = 1000000: must be 1 to 1638 (under"
                        + " producer.id.quota.max.memory.bytes = 1048576)",
                message);
    }

    @Test
    void text_that_is_no_value_is_refused() {
        for (Setting setting : Setting.values()) {
            assertNull(setting.parse("x"), setting.key);
            assertNull(setting.parse(""), setting.key);
        }
    }

    @Test
    void the_docs_list_each_setting_with_its_default_and_range() throws Exception {
        String page = Files.readString(Path.of("../../docs/settings.md"));
        for (Setting setting : Setting.values()) {
            String row = page.lines()
                    .filter(line -> line.startsWith("| `" + setting.key + "` |"))
                    .findFirst()
                    .orElse("");
            String[] cells = row.split(" \\| ");
            assertEquals(3, cells.length, setting.key);
            if (setting.byDefault != null) {
                assertEquals(setting.byDefault, cells[1].split(":")[0], setting.key);
            }
            assertTrue(
                    words(cells[2]).containsAll(words(setting.range())),
                    () -> setting.key + " must be " + setting.range() + ": " + row);
        }
    }

    /** Keeps a number such as 0.5 whole, and drops the full stop of a sentence. */
    private static List<String> words(String text) {
        return List.of(text.split("(\\.(?!\\d)|[^\\w.])+"));
    }

    @Test
    void no_other_setting_stands_in_the_way_of_the_mode() throws Exception {
        Settings.Change change = Settings.read(Map.of(Setting.RATE.key, "5"))
                .change(Map.of(
                        Setting.MODE.key, "observe",
                        Setting.BURST.key, "0",
                        Setting.LAYERS.key, "many",
                        Setting.RATE.key, "-1"));
        assertEquals(Mode.OBSERVE, change.settings().mode());
        assertEquals(5.0, change.settings().defaultRate());
        assertEquals(1.0, change.settings().burst());
        assertEquals(
                Set.of(Setting.BURST.key, Setting.LAYERS.key, Setting.RATE.key),
                change.ignored().keySet());
    }
}
