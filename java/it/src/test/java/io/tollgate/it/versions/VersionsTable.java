package io.tollgate.it.versions;

import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Counts the tests that pass on each Kafka version, for a table in docs/tests.md. {@code make
 * test-java-all} puts it there.
 */
final class VersionsTable implements AfterTestExecutionCallback, AfterAllCallback {
    private static final Map<KafkaVersion, Integer> PASSED = new LinkedHashMap<>();
    private static KafkaVersion current;

    static void begin(KafkaVersion version) {
        current = version;
        PASSED.put(version, 0);
    }

    @Override
    public void afterTestExecution(ExtensionContext test) {
        if (test.getExecutionException().isEmpty()) {
            PASSED.merge(current, 1, Integer::sum);
        }
    }

    @Override
    public void afterAll(ExtensionContext tests) throws IOException {
        List<String> versions = new ArrayList<>(
                PASSED.keySet().stream().map(KafkaVersion::version).distinct().toList());
        Collections.reverse(versions);
        StringBuilder text = new StringBuilder(
                "| Kafka | " + String.join(" | ", versions) + " |\n|---" + "|--:".repeat(versions.size()) + "|\n");
        PASSED.keySet().stream()
                .map(VersionsTable::row)
                .distinct()
                .forEach(row -> text.append("| ")
                        .append(row)
                        .append(" | ")
                        .append(versions.stream()
                                .map(version -> cell(row, version))
                                .collect(Collectors.joining(" | ")))
                        .append(" |\n"));
        Files.writeString(BuildTree.itTarget().resolve("versions.md"), text);
    }

    private static String row(KafkaVersion version) {
        return (version.zooKeeper() ? "ZooKeeper" : "KRaft") + ", JDK " + version.jdk();
    }

    private static String cell(String row, String version) {
        return PASSED.entrySet().stream()
                .filter(one -> one.getKey().version().equals(version)
                        && row(one.getKey()).equals(row))
                .map(one -> one.getValue().toString())
                .findFirst()
                .orElse("-");
    }
}
