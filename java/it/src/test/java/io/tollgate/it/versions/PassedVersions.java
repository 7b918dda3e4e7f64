package io.tollgate.it.versions;

import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Names the brokers on which all tests passed. {@code make test-java-all} puts that into docs/measurements.md. */
final class PassedVersions implements AfterTestExecutionCallback, AfterAllCallback {
    private static final Set<KafkaVersion> PASSED = new LinkedHashSet<>();
    private static KafkaVersion current;

    static void begin(KafkaVersion version) {
        current = version;
        PASSED.add(version);
    }

    @Override
    public void afterTestExecution(ExtensionContext test) {
        if (test.getExecutionException().isPresent()) {
            PASSED.remove(current);
        }
    }

    @Override
    public void afterAll(ExtensionContext tests) throws IOException {
        Map<String, String> versions = new TreeMap<>();
        for (KafkaVersion passed : PASSED) {
            String kind = (passed.zooKeeper() ? "ZooKeeper" : "KRaft") + " on Java " + passed.jdk();
            versions.merge(kind, passed.version(), (newer, older) -> older + ", " + newer);
        }
        StringBuilder text = new StringBuilder();
        versions.forEach((kind, list) -> text.append("- " + kind + ": Kafka " + list + "\n"));
        Files.writeString(BuildTree.itTarget().resolve("versions.md"), text);
    }
}
