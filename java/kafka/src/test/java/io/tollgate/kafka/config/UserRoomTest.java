package io.tollgate.kafka.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Refusal;
import io.tollgate.Tollgate;
import io.tollgate.kafka.log.Lines;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fills real engines with users, and compares that with the warning and with docs/settings.md. */
class UserRoomTest {
    private static final Pattern WARNING = Pattern.compile("Tollgate has memory for about (\\d+) .* at least (\\d+)");

    private final Map<String, String> properties = new HashMap<>(Map.of(Setting.RATE.key, "100"));

    @ParameterizedTest
    @CsvSource({"address, token-bucket", "address, windowed", "none, token-bucket", "none, windowed"})
    void the_warning_says_how_many_users_get_a_quota(String source, String limiter) throws Exception {
        properties.put(Setting.SOURCE.key, source);
        properties.put(Setting.LIMITER.key, limiter);
        assertEquals("", logged(), "the default memory holds the default number of users");

        properties.put(Setting.MAX_USERS.key, "100000");
        int users = usersWithQuota(0);
        // The last user may have room for itself, and none for its addresses.
        assertEquals(users, Integer.parseInt(warning().group(1)), 1);
    }

    @Test
    void the_docs_say_how_many_users_the_default_memory_holds() throws Exception {
        properties.put(Setting.MAX_USERS.key, "100000");
        String text = String.format(
                Locale.ROOT,
                "takes %.1f kB, and the memory holds %,d users",
                UserRoom.bytesOfUser(Settings.read(properties)) / 1000.0,
                usersWithQuota(0) / 100 * 100);
        assertTrue(Files.readString(Path.of("../../docs/settings.md")).contains(text), text);
    }

    @Test
    void the_memory_that_the_warning_proposes_is_enough() throws Exception {
        properties.put(Setting.MAX_USERS.key, "20000");
        properties.put(Setting.MAX_MEMORY.key, warning().group(2));
        assertEquals("", logged());
        assertEquals(20_000, usersWithQuota(20_000));
    }

    private Matcher warning() throws Exception {
        String line = logged();
        Matcher warning = WARNING.matcher(line);
        assertTrue(warning.matches(), line);
        return warning;
    }

    private String logged() throws Exception {
        try (Lines lines = new Lines()) {
            UserRoom.warnIfShort(Settings.read(properties));
            return String.join("\n", lines.soFar());
        }
    }

    private int usersWithQuota(int ownQuotas) throws Exception {
        Settings settings = Settings.read(properties);
        try (Tollgate engine = settings.engine()) {
            for (int user = 0; user < ownQuotas; user++) {
                engine.setQuota(String.format(Locale.ROOT, "%032d", user), 50, 1, 0);
            }
            for (int users = 0; ; users++) {
                Principal user = engine.intern(String.format(Locale.ROOT, "%032d", users), 0);
                long decision = settings.source() == Source.ADDRESS
                        ? engine.trackFrom(user, 1, 1, 0)
                        : engine.track(user, 1, 0);
                if (engine.refusal(user, 1, 0) == Refusal.OVERFLOW) {
                    assertEquals(Decision.THROTTLED, Decision.kind(decision));
                    return users;
                }
                assertEquals(Decision.ADMITTED, Decision.kind(decision));
            }
        }
    }
}
