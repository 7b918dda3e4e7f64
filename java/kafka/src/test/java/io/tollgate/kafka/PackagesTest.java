package io.tollgate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the sources, because class files do not show each use of a constant. */
class PackagesTest {
    private static final Path SOURCES = Path.of("src/main/java/io/tollgate/kafka");
    private static final String ROOT = "io.tollgate.kafka";

    /** Each package may use only later ones. The first is {@link #ROOT} itself. */
    private static final List<String> ORDER = List.of(
            "",
            "status",
            "hooks",
            "wiring",
            "explain",
            "explain.removal",
            "explain.pressure",
            "admit",
            "admit.heap",
            "admit.seen",
            "keep",
            "keep.list",
            "keep.load",
            "keep.pack",
            "keep.disk",
            "keep.state",
            "keep.plan",
            "keep.snapshot",
            "report",
            "clients",
            "broker",
            "store",
            "store.ids",
            "store.map",
            "store.run",
            "store.file",
            "store.block",
            "jvm",
            "config",
            "log");

    @Test
    void each_package_has_a_place_in_the_order() throws IOException {
        assertEquals(Set.copyOf(ORDER), packagesWith("^package "));
    }

    @Test
    void a_package_is_used_only_by_those_before_it() throws IOException {
        for (String used : ORDER) {
            String name = used.isEmpty() ? ROOT : ROOT + "." + used;
            Set<String> users = packagesWith(Pattern.quote(name) + "\\.[A-Z*]");
            users.removeAll(ORDER.subList(0, ORDER.indexOf(used) + 1));
            assertEquals(Set.of(), users, "must not use " + used);
        }
    }

    @Test
    void keep_and_store_know_no_client() throws IOException {
        String inBroker = "broker\\.(Batch|BrokerAdapter|Client|Opening|Throttle|TransactionAdapter)\\b";
        String inConfig = "config\\.(Account|ClientName|ClientQuotas|LiveQuotas|Source|UserRoom|Wildcard)\\b";
        assertOnlyOutsideKeepAndStore(
                "io\\.tollgate\\.kafka\\.(report\\.|clients\\.|" + inBroker + "|" + inConfig + ")");
    }

    @Test
    void keep_and_store_have_no_log_line() throws IOException {
        assertOnlyOutsideKeepAndStore("\\b(AgentLog|Lasting|slf4j|logging|System\\.(out|err|getLogger))\\b|\"Tollgate");
    }

    /** The engine's classes are in {@code io.tollgate} itself. */
    @Test
    void keep_and_store_use_no_native_library() throws IOException {
        assertOnlyOutsideKeepAndStore("io\\.tollgate\\.(?!kafka\\.)|System\\.load|\\bnative \\S+ \\w+\\(");
    }

    private static void assertOnlyOutsideKeepAndStore(String regex) throws IOException {
        Set<String> packages = packagesWith(regex);
        assertFalse(packages.isEmpty(), "no package has " + regex);
        packages.removeIf(name -> !name.matches("(keep|store)(\\..*)?"));
        assertEquals(Set.of(), packages, "must not have " + regex);
    }

    @Test
    void one_package_uses_kafka_and_one_bytebuddy() throws IOException {
        assertEquals(Set.of("broker"), packagesWith("^import (static )?(kafka|org.apache.kafka|scala)\\."));
        assertEquals(Set.of("hooks"), packagesWith("^import (static )?net.bytebuddy\\."));
    }

    @Test
    void each_advice_has_the_handler_that_counts_its_errors() throws IOException {
        assertEquals(Set.of(), packagesWith("\\.to\\(\\w+\\.class\\)(?!\\s*\\.withExceptionHandler)"));
    }

    /** The native library and the quota's settings do not depend on Kafka. */
    @Test
    void only_the_table_of_misfits_switches_a_part_off_for_this_kafka() throws IOException {
        assertEquals(Set.of("config"), packagesWith("\\bsetOff\\b(?!\\(Part\\.(ENGINE|QUOTAS),)"));
    }

    private static Set<String> packagesWith(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex, Pattern.MULTILINE);
        Set<String> packages = new TreeSet<>();
        try (Stream<Path> files = Files.walk(SOURCES)) {
            for (Path file :
                    files.filter(one -> one.toString().endsWith(".java")).toList()) {
                if (pattern.matcher(Files.readString(file)).find()) {
                    packages.add(SOURCES.relativize(file.getParent()).toString().replace(File.separatorChar, '.'));
                }
            }
        }
        return packages;
    }
}
