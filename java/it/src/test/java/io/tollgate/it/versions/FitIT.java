package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Check;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jdks;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.ClassReader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The agent fits each build of Kafka. These tests need its jars, but no broker. */
class FitIT {
    // The tags of a class file's constants.
    private static final int CLASS = 7;
    private static final int METHOD = 10;
    private static final int INTERFACE_METHOD = 11;

    /** A class, or a method if it has a name. */
    private record Link(String owner, String name, String descriptor) {}

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void check_says_that_each_feature_fits(KafkaVersion version) throws Exception {
        Check check = Check.of(
                version.java(), BuildTree.brokerJars(version.version()).get(0).getParent());
        assertEquals(0, check.exitStatus(), check.output());
        assertTrue(check.output().matches("OK: (\\d+) of \\1 features .*\\n(\\S+ +fits\\n)+"), check.output());
        assertEquals(version.version().startsWith("3."), check.output().contains("zookeeper-quotas"));
    }

    @Test
    void check_does_not_judge_a_directory_without_kafka(@TempDir Path empty) throws Exception {
        assertEquals(
                new Check(3, "UNKNOWN: found no jar of Kafka in " + empty + " or its folder libs\n"),
                Check.of(Jdks.home(Jdks.OWN), empty));
    }

    /** The agent's own check covers only its hooks, and other code would fail when it first runs. */
    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void its_scala_has_each_class_and_method_that_the_agent_names(KafkaVersion version) throws Exception {
        List<URL> jars = new ArrayList<>();
        for (Path jar : BuildTree.brokerJars(version.version())) {
            jars.add(jar.toUri().toURL());
        }
        Set<Link> links = linksToScala();
        assertFalse(links.isEmpty());
        try (URLClassLoader kafka = new URLClassLoader(jars.toArray(URL[]::new), null)) {
            assertEquals(
                    List.of(),
                    links.stream().filter(link -> !resolves(link, kafka)).toList());
        }
    }

    private static Set<Link> linksToScala() throws IOException {
        Set<Link> links = new HashSet<>();
        try (JarFile agent = new JarFile(BuildTree.agentJar().toFile())) {
            for (JarEntry entry : Collections.list(agent.entries())) {
                if (entry.getName().matches("io/tollgate/kafka/(?!shaded/).*\\.class")) {
                    addLinks(new ClassReader(agent.getInputStream(entry)), links);
                }
            }
        }
        links.removeIf(link -> !link.owner.startsWith("scala/"));
        return links;
    }

    private static void addLinks(ClassReader file, Set<Link> links) {
        char[] buffer = new char[file.getMaxStringLength()];
        for (int item = 1; item < file.getItemCount(); item++) {
            int at = file.getItem(item);
            // A long or a double takes two items, and the second has no place.
            int tag = at == 0 ? 0 : file.readByte(at - 1);
            if (tag == CLASS) {
                links.add(new Link(file.readUTF8(at, buffer), null, null));
            } else if (tag == METHOD || tag == INTERFACE_METHOD) {
                int method = file.getItem(file.readUnsignedShort(at + 2));
                links.add(new Link(
                        file.readClass(at, buffer), file.readUTF8(method, buffer), file.readUTF8(method + 2, buffer)));
            }
        }
    }

    private static boolean resolves(Link link, ClassLoader kafka) {
        try {
            Class<?> owner = Class.forName(link.owner.replace('/', '.'), false, kafka);
            return link.name == null
                    || Stream.<Executable>concat(Stream.of(owner.getMethods()), Stream.of(owner.getConstructors()))
                            .anyMatch(member -> signatureOf(member).equals(link.name + link.descriptor));
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    private static String signatureOf(Executable member) {
        Class<?> result = member instanceof Method method ? method.getReturnType() : void.class;
        return (member instanceof Method ? member.getName() : "<init>")
                + MethodType.methodType(result, member.getParameterTypes()).toMethodDescriptorString();
    }
}
