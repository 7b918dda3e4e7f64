package io.tollgate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ways in which programs ship the jar: in a jlink image, on the module path, and shaded. */
class PackagingTest {
    private static final Path JDK = Path.of(System.getProperty("java.home"));

    private static Path jar;

    @TempDir
    Path directory;

    /** Maven makes its jar only after the tests. This one's name says nothing about the module. */
    @BeforeAll
    static void pack(@TempDir Path shared) throws Exception {
        jar = shared.resolve("renamed.jar");
        tool("jar", "--create", "--no-compress", "--file", jar, "-C", location(Tollgate.class), ".");
    }

    @Test
    void a_jlink_image_runs_without_kafka() throws Exception {
        Path app = compile(path(jar), "requires tollgate.engine;", """
                var gate = io.tollgate.Tollgate.create(io.tollgate.TollgateConfig.builder().build());
                gate.track(gate.intern("alice", 0), 1, 0);
                System.out.println(gate.principals()[0]);
                """);
        Path image = directory.resolve("image");
        tool("jlink", "--module-path", path(jar, app), "--add-modules", "app", "--output", image);
        assertEquals(List.of("alice"), java(image, "-m", "app/app.Main"));
    }

    @Test
    void the_class_of_the_kip_finds_kafka_on_either_path() throws Exception {
        Path kafka = location(KafkaPrincipal.class);
        Path app = compile(path(jar, kafka), "requires tollgate.engine; requires kafka.clients;", """
                var cache = new io.tollgate.kip936.ProducerIdQuotaManagerCache(0.001, 3_600_000, 4);
                var user = org.apache.kafka.common.security.auth.KafkaPrincipal.ANONYMOUS;
                System.out.println(cache.track(user, 100, 1) + " " + cache.track(user, 100, 1));
                """);
        List<String> expected = List.of("false true");
        assertEquals(expected, java(JDK, "-p", path(jar, kafka, app), "-m", "app/app.Main"));
        assertEquals(expected, java(JDK, "-cp", path(jar, kafka, app), "app.Main"));
        assertEquals(
                expected,
                java(JDK, "-p", path(jar), "--add-modules=tollgate.engine", "-cp", path(kafka, app), "app.Main"));
    }

    @Test
    void the_library_loads_while_another_class_loader_closes_the_jar() throws Exception {
        // The library reads this property after it has opened its file, and before it copies it.
        Path app = compile(path(jar), "", """
                java.net.URL[] jar = {java.nio.file.Path.of(args[0]).toUri().toURL()};
                var other = new java.net.URLClassLoader(jar);
                other.getResourceAsStream("io/tollgate/engine.properties").close();
                System.setProperties(new java.util.Properties(System.getProperties()) {
                    @Override
                    public String getProperty(String name) {
                        try (var closing = name.equals("tollgate.native.tmpdir") ? other : null) {
                            return super.getProperty(name);
                        } catch (java.io.IOException e) {
                            throw new AssertionError(e);
                        }
                    }
                });
                var type = new java.net.URLClassLoader(jar).loadClass("io.tollgate.DispatchEstimator");
                type.getMethod("create", boolean.class).invoke(null, true);
                System.out.println("closed: " + (other.getResource("io/tollgate/engine.properties") == null));
                """);
        assertEquals(List.of("closed: true"), java(JDK, "-cp", path(app), "app.Main", jar.toString()));
    }

    @Test
    void a_relocated_package_is_named_as_the_cause() throws Exception {
        relocate(location(Tollgate.class));
        relocate(location(LoadProbe.class));
        String expected = "the package io.tollgate was relocated (shaded) to my.vendored, but the native library"
                + " only works under the original name: exclude io.tollgate from the relocation";
        assertEquals(
                List.of(expected, expected), java(JDK, "-cp", path(directory), "my.vendored.LoadProbe", "-", "Gcra"));
    }

    /** Renames classes, resources and string constants, as Maven's Shade plugin does. */
    private void relocate(Path classes) throws Exception {
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = directory.resolve(relocated(classes.relativize(file).toString()));
                Files.createDirectories(copy.getParent());
                String content = Files.readString(file, ISO_8859_1);
                Files.writeString(copy, file.toString().endsWith(".class") ? relocated(content) : content, ISO_8859_1);
            }
        }
    }

    /** The new name is as long as the old one, so a class file stays valid. */
    private static String relocated(String text) {
        return text.replaceAll("io([./])tollgate", "my$1vendored");
    }

    /** Returns the classes of a module "app", whose main method has these statements. */
    private Path compile(String modulePath, String requires, String statements) throws Exception {
        Path module = Files.writeString(directory.resolve("module-info.java"), "module app { " + requires + " }");
        Path main = Files.writeString(
                directory.resolve("Main.java"),
                "package app; public class Main { public static void main(String[] args) throws Exception { "
                        + statements + " } }");
        Path classes = directory.resolve("classes");
        tool("javac", "--module-path", modulePath, "-d", classes, module, main);
        return classes;
    }

    private static Path location(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }

    private static String path(Path... entries) {
        return String.join(
                File.pathSeparator, Stream.of(entries).map(Path::toString).toList());
    }

    private static void tool(String name, Object... arguments) {
        StringWriter printed = new StringWriter();
        PrintWriter out = new PrintWriter(printed);
        String[] words = Stream.of(arguments).map(Object::toString).toArray(String[]::new);
        assertEquals(0, ToolProvider.findFirst(name).orElseThrow().run(out, out, words), printed::toString);
    }

    private static List<String> java(Path home, String... arguments) throws Exception {
        // An image has no module for Java agents, such as JaCoCo.
        List<String> command = new ArrayList<>(List.of("env", "-u", "JAVA_TOOL_OPTIONS"));
        command.add(home.resolve("bin/java").toString());
        command.addAll(List.of(arguments));
        return NativeLibraryTest.run(command);
    }
}
