package io.tollgate.it.versions;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * An agent that changes KafkaApis in a running broker as Arthas does, each time with Kafka's own
 * class file. It obeys files in a directory, and deletes each when it is done.
 */
public final class PatchTool {
    private static final String KAFKA_APIS = "kafka.server.KafkaApis";

    private PatchTool() {}

    /** @return the option for a JVM */
    static String option(Path directory) throws IOException {
        Path jar = directory.resolve("tool.jar");
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", PatchTool.class.getName());
        manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
        manifest.getMainAttributes().putValue("Can-Retransform-Classes", "true");
        try (OutputStream file = Files.newOutputStream(jar); JarOutputStream entries = new JarOutputStream(file, manifest)) {
            for (Class<?> part : new Class<?>[] {PatchTool.class, Replacement.class}) {
                String name = part.getName().replace('.', '/') + ".class";
                entries.putNextEntry(new JarEntry(name));
                entries.write(part.getClassLoader().getResourceAsStream(name).readAllBytes());
            }
        }
        return "-javaagent:" + jar + "=" + directory;
    }

    /** Lets the tool in a broker do something, and waits until it is done. */
    static void order(Path directory, String what) throws Exception {
        Path order = Files.createFile(directory.resolve(what));
        while (Files.exists(order)) {
            Thread.sleep(50);
        }
    }

    /** Loads KafkaApis, before the broker and the next agent start. */
    public static void premain(String directory, Instrumentation instrumentation) throws Exception {
        Class<?> apis = Class.forName(KAFKA_APIS, false, ClassLoader.getSystemClassLoader());
        byte[] code = apis.getClassLoader().getResourceAsStream(KAFKA_APIS.replace('.', '/') + ".class").readAllBytes();
        Replacement replacement = new Replacement(code);
        Thread thread = new Thread(() -> {
            try {
                while (true) {
                    if (Files.exists(Path.of(directory, "redefine"))) {
                        instrumentation.redefineClasses(new ClassDefinition(apis, code));
                        Files.delete(Path.of(directory, "redefine"));
                    } else if (Files.exists(Path.of(directory, "replace"))) {
                        instrumentation.addTransformer(replacement, true);
                        instrumentation.retransformClasses(apis);
                        Files.delete(Path.of(directory, "replace"));
                    } else if (Files.exists(Path.of(directory, "undo"))) {
                        instrumentation.removeTransformer(replacement);
                        instrumentation.retransformClasses(apis);
                        Files.delete(Path.of(directory, "undo"));
                    }
                    Thread.sleep(50);
                }
            } catch (Exception e) {
                e.printStackTrace();
            }
        }, "patch-tool");
        thread.setDaemon(true);
        thread.start();
    }

    /** Ignores what other agents have made of the class. */
    private record Replacement(byte[] code) implements ClassFileTransformer {
        @Override
        public byte[] transform(ClassLoader loader, String name, Class<?> redefined, ProtectionDomain domain, byte[] given) {
            return KAFKA_APIS.replace('.', '/').equals(name) ? code : null;
        }
    }
}
