package io.tollgate.clients;

import java.nio.file.Files;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;

/** Copies a topic with exactly-once processing. tests/clients/README.md has the arguments. */
public final class StreamsCopy {
    private StreamsCopy() {}

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        Properties settings = new Properties();
        settings.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, arguments[0]);
        settings.put(StreamsConfig.APPLICATION_ID_CONFIG, topic);
        settings.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        settings.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, 2);
        settings.put(
                StreamsConfig.STATE_DIR_CONFIG, Files.createTempDirectory(topic).toString());
        settings.put(StreamsConfig.producerPrefix("transaction.timeout.ms"), arguments[3]);

        Set<String> copied = ConcurrentHashMap.newKeySet();
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream(topic + "-input", Consumed.with(Serdes.String(), Serdes.String()))
                // Another key, so that each transaction writes to all leaders.
                .selectKey((key, value) -> "copy of " + value)
                .peek((key, value) -> copied.add(value))
                .to(topic, Produced.with(Serdes.String(), Serdes.String()));

        // Closing commits the last transactions.
        try (KafkaStreams streams = new KafkaStreams(topology.build(), settings)) {
            streams.start();
            while (copied.size() < Integer.parseInt(arguments[2])
                    && !streams.state().hasStartedOrFinishedShuttingDown()) {
                Thread.sleep(100);
            }
        }
    }
}
