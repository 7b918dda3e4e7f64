package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import java.util.Map;

/** Makes a context where a test cannot throw, as in the initializer of a field. */
public final class Contexts {
    private Contexts() {}

    public static Context with(Setting setting, Object value) {
        return Context.of(assertDoesNotThrow(() -> Settings.read(Map.of(setting.key, value))));
    }
}
