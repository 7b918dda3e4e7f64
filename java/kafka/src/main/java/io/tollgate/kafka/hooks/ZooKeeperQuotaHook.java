package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.ZooKeeperQuotas;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Hears of each quota that is set or removed in ZooKeeper, until Kafka 3.9. */
final class ZooKeeperQuotaHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("kafka.server.QuotaConfigHandler");
    }

    @Override
    public boolean isNeeded(boolean hasZooKeeper) {
        return hasZooKeeper;
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String descriptor = "(Lscala/Option;Lscala/Option;Ljava/util/Properties;)V";
        return List.of(
                FaultHandler.around(ZooKeeperQuotasAdvice.class).on(owner.method("updateQuotaConfig", descriptor)));
    }

    /** Kafka's code then runs only for an entity that has or had one of Kafka's own quotas. */
    private static final class ZooKeeperQuotasAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(
                @Advice.FieldValue("quotaManagers") Object quotaManagers,
                @Advice.Argument(0) Object user,
                @Advice.Argument(1) Object clientId,
                @Advice.Argument(2) Object quotas) {
            QuotaCallbacks.changedInZooKeeper(quotaManagers, user, clientId, quotas);
            return QuotaCallbacks.isOnlyOurs(quotaManagers, user, clientId, quotas);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile owner) {
        return List.of(ZooKeeperQuotas.class);
    }
}
