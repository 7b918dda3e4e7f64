package io.tollgate.kafka.hooks;

import io.tollgate.NativeLoader;
import io.tollgate.TollgateNativeException;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Parts;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Loads the native library for a broker, also if its temporary directory is mounted noexec. */
final class EngineLoader {
    private EngineLoader() {}

    /**
     * Switches {@link Part#ENGINE} on or off.
     *
     * @param properties the broker's own
     * @return why the library does not load, or null
     */
    static TollgateNativeException load(Map<String, ?> properties, Parts parts) {
        try {
            NativeLoader.load(spareDirectories(properties));
            parts.setOff(Part.ENGINE, false);
            return null;
        } catch (TollgateNativeException e) {
            parts.setOff(Part.ENGINE, true);
            return e;
        }
    }

    /** A broker in a locked-down container can write only to its volumes. */
    private static List<Path> spareDirectories(Map<String, ?> properties) {
        Object logDirs = properties.containsKey("log.dirs") ? properties.get("log.dirs") : properties.get("log.dir");
        List<String> names =
                new ArrayList<>(List.of(Objects.toString(logDirs, "").split(",")));
        names.add(Objects.toString(properties.get("metadata.log.dir"), ""));
        // Kafka's start script sets it, for the broker's own log.
        names.add(System.getProperty("kafka.logs.dir", ""));
        names.add(System.getProperty("user.home", ""));
        List<Path> directories = new ArrayList<>();
        for (String name : names) {
            try {
                if (!name.isBlank()) {
                    directories.add(Path.of(name.strip()));
                }
            } catch (InvalidPathException e) {
                // The next one may do.
            }
        }
        return directories;
    }
}
