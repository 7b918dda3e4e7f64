package io.tollgate.kafka.broker;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/** Reads a TopicPartition for a hook. */
public final class KafkaTopics {
    private KafkaTopics() {}

    public static String topicOf(Object partition) {
        return ((TopicPartition) partition).topic();
    }

    /** Whether the topic is one of Kafka's own. */
    public static boolean isInternal(String topic) {
        return Topic.isInternal(topic);
    }
}
