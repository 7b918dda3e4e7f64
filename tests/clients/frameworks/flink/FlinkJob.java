package io.tollgate.clients;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaSinkBuilder;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Writes numbers with Flink's exactly-once sink. tests/clients/README.md has the arguments. */
public final class FlinkJob {
    private static final int SUBTASKS = 2;
    private static final int RECORDS_PER_CHECKPOINT = 100;
    private static final int DEFAULT_REQUEST_TIMEOUT_MS = 30_000;

    private FlinkJob() {}

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        DataGeneratorSource<String> numbers = new DataGeneratorSource<>(
                number -> textOf(number, topic),
                Long.parseLong(arguments[2]),
                RateLimiterStrategy.perCheckpoint(RECORDS_PER_CHECKPOINT),
                Types.STRING);
        KafkaSink<String> sink = sinkTo(arguments[0], topic)
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix(topic)
                .setProperty("transaction.timeout.ms", arguments[3])
                .build();

        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(SUBTASKS, onLoopback());
        job.enableCheckpointing(1_000);
        DataStream<String> stream = job.fromSource(numbers, WatermarkStrategy.noWatermarks(), "numbers");
        stream.sinkTo(sink);
        if (arguments.length > 4) {
            stream.sinkTo(atLeastOnce(arguments[0], topic + "-copy", Integer.parseInt(arguments[4])));
        }
        job.execute(topic);
        System.exit(0);
    }

    /** Returns a record. It fails once for each time that somebody creates the file TOPIC.fail. */
    private static String textOf(long number, String topic) throws IOException {
        if (Files.deleteIfExists(Path.of(topic + ".fail"))) {
            throw new IOException("this failure was asked for");
        }
        return Long.toString(number);
    }

    private static KafkaSink<String> atLeastOnce(String bootstrap, String topic, int deliveryTimeoutMs) {
        // Kafka's producer demands a request timeout below its delivery timeout.
        int requestTimeoutMs = Math.min(DEFAULT_REQUEST_TIMEOUT_MS, deliveryTimeoutMs / 2);
        return sinkTo(bootstrap, topic)
                .setDeliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                .setProperty("delivery.timeout.ms", Integer.toString(deliveryTimeoutMs))
                .setProperty("request.timeout.ms", Integer.toString(requestTimeoutMs))
                .build();
    }

    private static KafkaSinkBuilder<String> sinkTo(String bootstrap, String topic) {
        KafkaRecordSerializationSchema<String> records = KafkaRecordSerializationSchema.builder()
                .setTopic(topic)
                .setValueSerializationSchema(new SimpleStringSchema())
                .build();
        return KafkaSink.<String>builder().setBootstrapServers(bootstrap).setRecordSerializer(records);
    }

    /** By default, a local cluster listens on all addresses. */
    private static Configuration onLoopback() {
        Configuration settings = new Configuration();
        settings.setString("rest.bind-port", "0");
        settings.setString("rest.address", "127.0.0.1");
        settings.setString("rest.bind-address", "127.0.0.1");
        settings.setString("jobmanager.rpc.address", "127.0.0.1");
        settings.setString("jobmanager.bind-host", "127.0.0.1");
        settings.setString("taskmanager.host", "127.0.0.1");
        settings.setString("taskmanager.bind-host", "127.0.0.1");
        return settings;
    }
}
