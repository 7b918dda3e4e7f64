package io.tollgate.kafka.report;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** The version of this jar. Reading it needs no native library. */
public final class Version {
    private static final String UNKNOWN = "unknown";

    public static final String NUMBER = read("version");
    public static final String COMMIT = read("commit");
    /** For the line at the broker's start. */
    public static final String AFTER_NUMBER = COMMIT.equals(UNKNOWN) ? "" : ", commit " + COMMIT;

    private Version() {}

    private static String read(String key) {
        Properties properties = new Properties();
        try (InputStream file = Version.class.getResourceAsStream("/io/tollgate/engine.properties")) {
            properties.load(file);
        } catch (IOException | RuntimeException ignored) {
            // The agent works without knowing its version.
        }
        return properties.getProperty(key, UNKNOWN);
    }
}
