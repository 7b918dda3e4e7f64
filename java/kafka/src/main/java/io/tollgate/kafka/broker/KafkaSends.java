package io.tollgate.kafka.broker;

import org.apache.kafka.common.network.Send;

/** Reads the object in which Kafka keeps a serialized response. */
public final class KafkaSends {
    private KafkaSends() {}

    public static long bytesOf(Object send) {
        return ((Send) send).size();
    }
}
