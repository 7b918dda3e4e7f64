package io.tollgate.demo;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import java.io.IOException;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * What a broker has after it was restarted on the data of the flood.
 *
 * @param producerIds the producer-state entries that it loaded
 * @param stored messages in the topics of the well-behaved clients
 * @param retryRecognised whether it recognised a retry of the flood's first batch
 */
record BrokerRestart(long producerIds, long stored, boolean retryRecognised) {
    /**
     * Restarts the broker, and sends it a message from a new producer.
     *
     * @param topics those of the well-behaved clients
     * @throws IOException if the broker does not start, or does not take the message
     */
    static BrokerRestart of(BrokerProcess broker, List<String> topics, FirstBatch first, int floodedPartitions)
            throws IOException, InterruptedException, JMException {
        broker.restart();
        Properties settings = broker.clientSettings("");
        settings.put("client.id", BrokerRun.WELL_BEHAVED);
        try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            List<TopicPartition> partitions = topics.stream()
                    .flatMap(topic -> consumer.partitionsFor(topic).stream())
                    .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
                    .toList();
            long stored = consumer.endOffsets(partitions).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            producer.send(new ProducerRecord<>(topics.get(0), new byte[100])).get();
            try (Admin admin = broker.admin()) {
                Topics.awaitLeaders(admin, BrokerRun.EVENTS, floodedPartitions);
            }
            return new BrokerRestart(broker.producerIdCount() - 1, stored, first.isRetryRecognised());
        } catch (ExecutionException | KafkaException e) {
            throw new IOException("the broker does not serve after its restart: " + e, e);
        }
    }
}
