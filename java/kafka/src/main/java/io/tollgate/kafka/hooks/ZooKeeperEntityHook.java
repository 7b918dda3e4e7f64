package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaQuotaEntities;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Makes a broker with ZooKeeper refuse a quota for the default client ID, until Kafka 3.9. */
final class ZooKeeperEntityHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("kafka.server.ZkAdminManager");
    }

    @Override
    public boolean isNeeded(boolean hasZooKeeper) {
        return hasZooKeeper;
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String descriptor = "(Lorg/apache/kafka/common/quota/ClientQuotaEntity;Lscala/collection/Iterable;Z)V";
        return List.of(
                FaultHandler.around(AlterEntityAdvice.class).on(owner.method("alterEntityQuotas$1", descriptor)));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile owner) {
        return List.of(KafkaQuotaEntities.class);
    }

    /** Skips Kafka's code, and throws the rejection. Kafka makes that the entity's answer. */
    private static final class AlterEntityAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static RuntimeException enter(@Advice.Argument(0) Object entity, @Advice.Argument(1) Object changes) {
            return KafkaQuotaEntities.rejectionOf(entity, changes);
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter RuntimeException rejection) {
            if (rejection != null) {
                throw rejection;
            }
        }
    }
}
