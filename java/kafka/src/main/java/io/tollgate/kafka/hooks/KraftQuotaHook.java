package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaQuotaChange;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Hears of each quota that is set or removed in the cluster's metadata. */
final class KraftQuotaHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("kafka.server.metadata.ClientQuotaMetadataManager");
    }

    @Override
    public boolean isNeeded(boolean hasZooKeeper) {
        return !hasZooKeeper;
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String descriptor = "(Lkafka/server/metadata/QuotaEntity;Ljava/lang/String;Lscala/Option;)V";
        return List.of(FaultHandler.around(QuotaChangeAdvice.class)
                .on(owner.method("handleUserClientQuotaChange", descriptor)));
    }

    /** Skips Kafka's code for the agent's quota. */
    private static final class QuotaChangeAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(
                @Advice.FieldValue("quotaManagers") Object quotaManagers,
                @Advice.Argument(0) Object entity,
                @Advice.Argument(1) String key,
                @Advice.Argument(2) Object value) {
            return QuotaCallbacks.interceptChange(quotaManagers, entity, key, value);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile owner) {
        return List.of(KafkaQuotaChange.class);
    }
}
