package io.tollgate.kafka.compat;

import kafka.server.KafkaApis;
import org.apache.kafka.common.requests.RequestContext;

/** The broker's authorizer. */
public interface Acls {
    /** Leaves no line in the authorizer's log: Kafka asks again when it handles the request. */
    boolean mayWrite(KafkaApis apis, RequestContext client, String transactionalId);
}
