package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rule in docs/quotas.md: what a higher quota lets pass at once, and that the log says the same. */
class RaiseLogTest extends GuardRig<TransactionGuardTest.FakeCoordinator> {
    private long lastPid;

    RaiseLogTest() {
        super(new TransactionGuardTest.FakeCoordinator());
    }

    private int passing() {
        int passed = 0;
        while (!guard.interceptAddToTransaction(++lastPid)) {
            assertTrue(++passed < 10_000, "none is refused");
        }
        return passed;
    }

    private List<String> change(int perHour) throws Exception {
        try (Lines lines = new Lines()) {
            broker.properties.put(Setting.RATE.key, Integer.toString(perHour));
            guard.change(Settings.read(broker.properties));
            return lines.soFar().stream()
                    .filter(line -> line.startsWith("Tollgate quota raised"))
                    .toList();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "address, token-bucket, 5, 30, 13",
        "address, token-bucket, 40, 80, 20",
        "none, token-bucket, 5, 30, 0",
        "address, windowed, 5, 30, 25"
    })
    void the_log_says_how_many_pass_at_once(String source, String limiter, int old, int higher, int atOnce)
            throws Exception {
        broker.properties.put(Setting.SOURCE.key, source);
        broker.properties.put(Setting.LIMITER.key, limiter);
        guard(old, "enforce");
        assertEquals(old, passing());
        // The address's count must have begun to fall, or rounding decides on the last ID.
        Thread.sleep(10);
        assertEquals(
                List.of("Tollgate quota raised: the busiest address of user alice gets about " + atOnce
                        + " new producer IDs at once, and then up to " + higher
                        + " per hour. If more producers wait, raise it further"),
                change(higher));
        assertEquals(atOnce, passing());
    }

    @Test
    void a_quota_that_lets_plenty_pass_at_once_gets_no_line() throws Exception {
        broker.properties.put(Setting.LIMITER.key, "windowed");
        guard(5, "enforce");
        passing();
        assertEquals(List.of(), change(100_000));
    }

    @Test
    void a_higher_quota_in_mode_off_gets_no_line() throws Exception {
        guard(5, "enforce");
        passing();
        broker.properties.put(Setting.MODE.key, "off");
        assertEquals(List.of(), change(30));
    }

    @Test
    void a_lower_quota_and_a_user_who_was_not_throttled_get_no_line() throws Exception {
        guard(5, "enforce");
        assertFalse(guard.interceptAddToTransaction(++lastPid));
        assertEquals(List.of(), change(10));
        passing();
        assertEquals(List.of(), change(5));
    }
}
