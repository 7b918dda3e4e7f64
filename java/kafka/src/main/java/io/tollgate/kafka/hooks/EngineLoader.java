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

/** Loads the engine's native library, even if the temporary directory is mounted noexec. */
final class EngineLoader {
    private EngineLoader() {}

    /**
     * Loads the native library, and switches {@link Part#ENGINE} on if that succeeds, or else off.
     *
     * @param properties the broker's config
     * @return why the library cannot be loaded, or null if the library is loaded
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

    /**
     * Returns the directories to try if the library cannot be loaded from the temporary directory.
     * The log directories come first, because a broker in a locked-down container can write only to
     * its volumes.
     */
    private static List<Path> spareDirectories(Map<String, ?> properties) {
        Object logDirs = properties.containsKey("log.dirs") ? properties.get("log.dirs") : properties.get("log.dir");
        List<String> names =
                new ArrayList<>(List.of(Objects.toString(logDirs, "").split(",")));
        names.add(Objects.toString(properties.get("metadata.log.dir"), ""));
        // Kafka's start script sets this property to the directory of server.log.
        names.add(System.getProperty("kafka.logs.dir", ""));
        names.add(System.getProperty("user.home", ""));
        List<Path> directories = new ArrayList<>();
        for (String name : names) {
            try {
                if (!name.isBlank()) {
                    directories.add(Path.of(name.strip()));
                }
            } catch (InvalidPathException e) {
                // Skip the invalid name, because another directory may work.
            }
        }
        return directories;
    }
}
