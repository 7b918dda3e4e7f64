package io.tollgate.kafka;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.Map;

/** Makes a context where a test cannot throw, as in the initializer of a field. */
final class Contexts {
    private Contexts() {}

    static Context with(Setting setting, Object value) {
        return Context.of(assertDoesNotThrow(() -> Settings.read(Map.of(setting.key, value))));
    }
}
