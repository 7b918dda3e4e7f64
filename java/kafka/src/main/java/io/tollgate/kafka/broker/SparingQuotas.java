package io.tollgate.kafka.broker;

import io.tollgate.kafka.broker.KafkaSensors.Quota;
import io.tollgate.kafka.compat.Quotas;
import kafka.server.KafkaApis;

/**
 * Kafka's quotas for a request that the agent refuses. While the sensors are over their share, it
 * counts only for those that its client has already. A client without a sensor is not throttled.
 */
record SparingQuotas(Quotas quotas, KafkaSensors sensors) implements Quotas {
    @Override
    public int countBytes(KafkaApis apis, Object request, long nowMs) {
        return sensors.bytesAddedBy(request, Quota.BYTES) > 0 ? 0 : quotas.countBytes(apis, request, nowMs);
    }

    @Override
    public int countTime(KafkaApis apis, Object request, long nowMs) {
        return sensors.bytesAddedBy(request, Quota.TIME) > 0 ? 0 : quotas.countTime(apis, request, nowMs);
    }

    @Override
    public void throttleForBytes(KafkaApis apis, Object request, int throttleMs) {
        quotas.throttleForBytes(apis, request, throttleMs);
    }

    @Override
    public void throttleForTime(KafkaApis apis, Object request, int throttleMs) {
        quotas.throttleForTime(apis, request, throttleMs);
    }

    @Override
    public void throttle(KafkaApis apis, Object request, int throttleMs) {
        quotas.throttle(apis, request, throttleMs);
    }
}
