package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.LiveQuotas;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * Adds the agent's quota to Kafka's list of quotas. The controller and kafka-configs refuse others.
 */
public final class KafkaQuotaNames {
    private KafkaQuotaNames() {}

    /** @param names a {@link ConfigDef}; Kafka builds a new one for each call */
    public static void add(Object names) {
        ConfigDef quotas = (ConfigDef) names;
        if (!quotas.names().contains(LiveQuotas.KEY)) {
            quotas.define(
                    LiveQuotas.KEY,
                    ConfigDef.Type.DOUBLE,
                    Double.MAX_VALUE,
                    KafkaQuotaNames::check,
                    ConfigDef.Importance.MEDIUM,
                    LiveQuotas.DOC);
        }
    }

    /** Brokers with ZooKeeper call it, and check nothing else. */
    private static void check(String name, Object perHour) {
        double value = (Double) perHour;
        if (!(value > 0 && value < Double.POSITIVE_INFINITY)) {
            throw new InvalidRequestException("Quota " + name + " must be a finite number greater than 0");
        }
    }
}
