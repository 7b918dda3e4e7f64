package io.tollgate.kafka.report;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** The version of this jar. Reading it needs no native library. */
public final class Version {
    public static final String NUMBER = read();

    private Version() {}

    private static String read() {
        Properties properties = new Properties();
        try (InputStream file = Version.class.getResourceAsStream("/io/tollgate/engine.properties")) {
            properties.load(file);
        } catch (IOException | RuntimeException ignored) {
            // The agent works without knowing its version.
        }
        return properties.getProperty("version", "unknown");
    }
}
