package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaQuotaChange;
import io.tollgate.kafka.broker.KafkaQuotaNames;
import io.tollgate.kafka.broker.ZooKeeperQuotas;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.log.AgentLog;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Called by the hooked methods of the quota classes. Public only because Kafka's packages call
 * it. No method throws. A JVM without a broker, such as that of kafka-configs, only asks for names,
 * and creates no runtime.
 */
public final class QuotaCallbacks {
    private QuotaCallbacks() {}

    static LiveQuotas of(Object quotaManagers) {
        return InstalledAgent.runtime().quotas.of(quotaManagers);
    }

    /** Adds the agent's quota to the list of quotas that Kafka has just built. */
    public static void addName(Object names) {
        try {
            KafkaQuotaNames.add(names);
        } catch (Throwable e) {
            AgentLog.error(
                    "Tollgate could not add the quota " + LiveQuotas.KEY
                            + " to Kafka, so it cannot be set. Please report this error",
                    e);
        }
    }

    /** Whether this is the name of the agent's quota. */
    public static boolean isOurs(String name) {
        return LiveQuotas.KEY.equals(name);
    }

    /**
     * A quota in the cluster's metadata was set or removed.
     *
     * @param quotaManagers those of the broker or controller that got the change
     * @return true: the quota is the agent's, and Kafka must not handle the change
     */
    public static boolean interceptChange(Object quotaManagers, Object entity, String key, Object value) {
        // In a Kafka that the agent does not support, Kafka logs that it ignores the quota.
        if (!isOurs(key) || InstalledAgent.features().isLeftOut(Feature.REQUESTS)) {
            return false;
        }
        try {
            LiveQuotas quotas = of(quotaManagers);
            if (quotas.isDisabled()) {
                return false;
            }
            KafkaQuotaChange.apply(entity, value, quotas);
        } catch (Throwable e) {
            AgentLog.error(
                    "Tollgate could not apply " + LiveQuotas.KEY + " of " + entity
                            + ". The change has no effect. Please report this error",
                    e);
        }
        return true;
    }

    /**
     * One of a user's quotas in ZooKeeper was set or removed. Kafka applies its own, and ignores
     * the agent's.
     *
     * @param quotas all that the user now has
     */
    public static void changedInZooKeeper(Object quotaManagers, Object user, Object clientId, Object quotas) {
        try {
            if (!InstalledAgent.features().isLeftOut(Feature.REQUESTS)
                    && !of(quotaManagers).isDisabled()) {
                ZooKeeperQuotas.apply(user, clientId, quotas, of(quotaManagers));
            } else if (((Map<?, ?>) quotas).containsKey(LiveQuotas.KEY)) {
                AgentLog.warn("Tollgate ignores a quota, because it does not guard this broker: " + LiveQuotas.KEY
                        + " of " + ZooKeeperQuotas.describe(user, clientId));
            }
        } catch (Throwable e) {
            AgentLog.error(
                    "Tollgate could not apply " + LiveQuotas.KEY + " of " + user
                            + ". The change has no effect. Please report this error",
                    e);
        }
    }

    /**
     * Whether an entity in ZooKeeper neither has nor had a key of Kafka's own. Kafka must not hear
     * of such an entity: it would note the entity's kind for good, and keep sensors for each client
     * ID.
     */
    public static boolean isOnlyOurs(Object quotaManagers, Object user, Object clientId, Object quotas) {
        try {
            boolean hasOtherKeys = ((Map<?, ?>) quotas).keySet().stream().anyMatch(key -> !LiveQuotas.KEY.equals(key));
            Set<Object> shown = InstalledAgent.runtime().quotas.shownToKafka(quotaManagers);
            List<Object> entity = List.of(user, clientId);
            if (hasOtherKeys) {
                shown.add(entity);
                return false;
            }
            // Kafka hears once more, to remove its own quotas.
            return !shown.remove(entity);
        } catch (Throwable e) {
            AgentLog.error("Tollgate could not read a quota of " + user + ". Please report this error", e);
            return false;
        }
    }
}
