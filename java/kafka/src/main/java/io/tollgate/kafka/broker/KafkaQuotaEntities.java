package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.LiveQuotas;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.quota.ClientQuotaAlteration.Op;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.ApiError;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Rejects the agent's quota for an entity with the default client ID, for which it has no effect.
 * Such a quota can still be removed.
 */
public final class KafkaQuotaEntities {
    private KafkaQuotaEntities() {}

    /**
     * Checks a change on a KRaft controller, and returns whether it has rejected the change.
     *
     * @param quotas the entity's new values by their keys, with null for one that is removed
     * @param errors the controller's answers by entity, which get the rejection
     */
    public static boolean reject(Object entity, Map<?, ?> quotas, Map<Object, Object> errors) {
        boolean isRejected = quotas.get(LiveQuotas.KEY) != null && hasDefaultClient(entity);
        if (isRejected) {
            errors.put(entity, ApiError.fromThrowable(rejection()));
        }
        return isRejected;
    }

    /**
     * Checks a change for ZooKeeper, and returns the exception that rejects it, or null.
     *
     * @param changes a Scala collection of {@link Op}
     */
    public static RuntimeException rejectionOf(Object entity, Object changes) {
        for (Object change : CollectionConverters.asJava((scala.collection.Iterable<?>) changes)) {
            Op op = (Op) change;
            if (LiveQuotas.KEY.equals(op.key()) && op.value() != null && hasDefaultClient(entity)) {
                return rejection();
            }
        }
        return null;
    }

    private static boolean hasDefaultClient(Object entity) {
        Map<String, String> names = ((ClientQuotaEntity) entity).entries();
        return names.containsKey(ClientQuotaEntity.CLIENT_ID) && names.get(ClientQuotaEntity.CLIENT_ID) == null;
    }

    private static RuntimeException rejection() {
        return new InvalidRequestException(
                "Invalid entity for " + LiveQuotas.KEY + ": " + LiveQuotas.NO_DEFAULT_CLIENT);
    }
}
