package io.tollgate.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tollgate.Tollgate;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Settings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentLogTest {
    @Test
    void control_and_invisible_characters_are_escaped() {
        assertEquals("a\\nb\\r\\tc\\u001b[31md", AgentLog.oneLine("a\nb\r\tc\u001b[31md"));
        assertEquals("\\u0085\\u2028\\u2029", AgentLog.oneLine("\u0085\u2028\u2029"));
        assertEquals("\\u202eecila\\u200b\\ufeff", AgentLog.oneLine("\u202eecila\u200b\ufeff"));
    }

    @Test
    void other_text_stays_as_it_is() {
        String text = "CN=Zoë Ünal, O=\"Ω\" \\n 中文 \ud83d\ude00 '*?'";
        assertSame(text, AgentLog.oneLine(text));
    }

    @Test
    void a_user_name_cannot_forge_a_log_line() throws Exception {
        LiveQuotas quotas = new LiveQuotas();
        Settings settings = Settings.read(Map.of());
        try (Lines lines = new Lines();
                Tollgate engine = settings.engine()) {
            quotas.attach(engine, settings);
            quotas.set("eve\n[2026-11-30 06:45:33,544] INFO Tollgate guards this broker", Double.NaN);
            AgentLog.error("first\nsecond", null);
            AgentLog.info("third\r\nfourth");
            assertEquals(
                    List.of(
                            "Tollgate ignores producer_ids_rate = NaN of user eve\\n[2026-11-30 06:45:33,544] INFO"
                                    + " Tollgate guards this broker: it must be above 0 (new producer IDs per hour for"
                                    + " each user, on each broker)",
                            "first\\nsecond",
                            "third\\r\\nfourth"),
                    lines.soFar());
        }
    }

    @ParameterizedTest
    @CsvSource({"100, 100", "0.25, 0.25", "14400, 14400", "1e9, 1000000000", "0.000001, 0.000001"})
    void numbers_have_no_exponent(double number, String written) {
        assertEquals(written, AgentLog.plain(number));
    }
}
