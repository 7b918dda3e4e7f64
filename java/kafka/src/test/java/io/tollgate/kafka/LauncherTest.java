package io.tollgate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LauncherTest {
    @ParameterizedTest
    @CsvSource({
        "kafka.Kafka server.properties, true",
        "kafka.admin.ConfigCommand --alter, true",
        "org.apache.kafka.tools.ConfigCommand, true",
        "kafka.docker.KafkaDockerWrapper start, true",
        "app.jar kafka.tools.StorageTool, true",
        "com.acme.kafka.tools.EmbeddedBroker, true",
        "'', true",
        "kafka.tools.StorageTool format, false",
        "kafka.admin.TopicCommand --topic a.ConfigCommand, false",
        "org.apache.kafka.tools.consumer.ConsoleConsumer, false",
        "org.apache.kafka.shell.MetadataShell, false"
    })
    void only_a_tool_of_kafka_that_has_no_use_for_the_agent_goes_without(String command, boolean needsAgent) {
        assertEquals(needsAgent, Launcher.needsAgent(command));
    }

    @ParameterizedTest
    @CsvSource({"1.8, 8", "9, 9", "11, 11", "17, 17", "25, 25"})
    void it_reads_the_version_of_each_java(String specification, int java) {
        assertEquals(java, Launcher.java(specification));
    }
}
