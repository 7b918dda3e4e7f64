package io.tollgate.it.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A heap that is full of something else than producer state. */
@Ci
class FullHeapIT {
    private static final String LINE = "Tollgate cannot free this heap: ";
    private static final String GROUPS = "kafka.coordinator.group:type=GroupMetadataManager,name=NumGroups";
    private static final int COUNT = 37;
    private static final int MAX_READINGS = 30;

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void the_log_says_so_once_with_kafkas_own_counts(KafkaVersion version, @TempDir Path directory) throws Exception {
        try (BrokerProcess broker = version.guarded("full")
                        .jvmArgument(Ballast.option(directory))
                        .start();
                Admin admin = broker.admin()) {
            Heap heap = new Heap(broker);
            broker.createTopic("events", 1);
            for (int group = 0; group < COUNT; group++) {
                admin.alterConsumerGroupOffsets(
                                "group-" + group, Map.of(new TopicPartition("events", 0), new OffsetAndMetadata(0)))
                        .all()
                        .get();
            }
            // The newer coordinator counts its groups once a minute.
            BrokerCluster.await(
                    "Kafka to count its groups",
                    () -> ((Number) broker.attribute(GROUPS, "Value")).intValue() == COUNT);
            assertEquals(List.of(), heap.lines(LINE));

            int afterLine = 0;
            for (int reading = 0; afterLine < 4; reading++) {
                assertTrue(reading < MAX_READINGS, "the log says nothing");
                Ballast.fill(directory, 88 + reading % 3);
                Thread.sleep(600);
                afterLine += heap.lines(LINE).size();
            }

            assertEquals(1, heap.lines(LINE).size());
            heap.assertLine(LINE, "WARN", "Kafka counts " + COUNT + " consumer groups", "docs/heap.md");
            Matcher connections = Pattern.compile("and (\\d+) connections")
                    .matcher(heap.lines(LINE).get(0));
            assertTrue(connections.find() && Integer.parseInt(connections.group(1)) > 0, heap.lines(LINE)::toString);
        }
    }
}
