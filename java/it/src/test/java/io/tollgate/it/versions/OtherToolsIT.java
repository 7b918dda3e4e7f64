package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Release
class OtherToolsIT {
    private static final String AGENT = "-javaagent:" + BuildTree.agentJar();

    @TempDir
    Path directory;

    private long lastPid;

    private Errors sendAsNewProducer(BrokerProcess broker) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            return raw.send("patched", 1, ++lastPid).error();
        }
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void when_another_tool_changes_kafka_apis_the_quota_holds_or_the_log_says_so(KafkaVersion version)
            throws Exception {
        try (BrokerProcess broker = version.guarded("patched")
                .jvmArgument(PatchTool.option(directory))
                .property(Guarded.RATE, "1")
                .start()) {
            broker.createTopic("patched", 1);
            assertEquals(Errors.NONE, sendAsNewProducer(broker));
            assertEquals(Errors.REQUEST_TIMED_OUT, sendAsNewProducer(broker));

            PatchTool.order(directory, "redefine");
            assertEquals(Errors.REQUEST_TIMED_OUT, sendAsNewProducer(broker));

            PatchTool.order(directory, "replace");
            assertEquals(Errors.NONE, sendAsNewProducer(broker));
            Eventually.assertEquals(
                    "ERROR Tollgate is disabled, so producer ID quotas are not enforced on this broker:"
                            + " another tool has"
                            + " replaced kafka.server.KafkaApis. Undo that in the tool, or restart the broker."
                            + " Producer state can fill the heap (io.tollgate.kafka)",
                    () -> lastLine(broker));

            PatchTool.order(directory, "undo");
            assertEquals(Errors.REQUEST_TIMED_OUT, sendAsNewProducer(broker));
            Eventually.assertEquals(
                    "INFO Tollgate guards this broker again: its hooks are back in kafka.server.KafkaApis"
                            + " (io.tollgate.kafka)",
                    () -> lastLine(broker));
            assertEquals(3, Guarded.lines(broker).size());
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }

    @Test
    void the_agent_may_be_named_twice_and_after_a_tool_that_has_loaded_kafka_apis() throws Exception {
        try (BrokerProcess broker = Guarded.broker("twice")
                .agent(null)
                .jvmArgument(PatchTool.option(directory))
                .jvmArgument(AGENT)
                .jvmArgument(AGENT)
                .property(Guarded.RATE, "1")
                .start()) {
            broker.createTopic("patched", 1);
            assertEquals(Errors.NONE, sendAsNewProducer(broker));
            assertEquals(Errors.REQUEST_TIMED_OUT, sendAsNewProducer(broker));
            assertEquals(1, Guarded.total(broker, "Throttled"));
            assertEquals(1, Guarded.lines(broker).size(), Guarded.lines(broker).toString());
        }
    }

    private static String lastLine(BrokerProcess broker) {
        List<String> lines = Guarded.lines(broker);
        return lines.get(lines.size() - 1).replaceFirst("^\\[[^]]*] ", "");
    }
}
