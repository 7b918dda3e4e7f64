package io.tollgate.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import net.bytebuddy.ByteBuddy;

/** Runs a class of this module as a Java agent in a broker. */
final class SecondAgent {
    private SecondAgent() {}

    /** @return the option for the broker's JVM */
    static String option(Class<?> premain, Path directory) throws IOException {
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.put(Attributes.Name.CLASS_PATH, location(premain) + " " + location(ByteBuddy.class));
        attributes.putValue("Premain-Class", premain.getName());
        attributes.putValue("Can-Redefine-Classes", "true");
        Path jar = Files.createTempFile(directory, premain.getSimpleName(), ".jar");
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
        return "-javaagent:" + jar;
    }

    private static String location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation().toString();
    }
}
