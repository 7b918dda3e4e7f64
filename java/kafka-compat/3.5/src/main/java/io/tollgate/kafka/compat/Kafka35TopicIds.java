package io.tollgate.kafka.compat;

import kafka.server.KafkaApis;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;

/** 3.5 to 4.0: produce requests name topics by name only. */
public final class Kafka35TopicIds implements TopicIds {
    @Override
    public Object topic(TopicProduceData topic) {
        return topic.name();
    }

    @Override
    public String name(KafkaApis apis, Uuid id) {
        return null;
    }
}
