package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaQuotaEntities;
import java.util.List;
import java.util.Map;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Makes the controller refuse quotas that have no effect: those for the default client ID, and NaN
 * and the infinities, which it accepts until Kafka 4.3.
 */
final class QuotaValueHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("org.apache.kafka.controller.ClientQuotaControlManager");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String descriptor = "(Ljava/util/Map;Ljava/lang/String;D)Lorg/apache/kafka/common/requests/ApiError;";
        String ofAlter =
                "(Lorg/apache/kafka/common/quota/ClientQuotaEntity;Ljava/util/Map;Ljava/util/List;Ljava/util/Map;)V";
        return List.of(
                FaultHandler.around(ValidateQuotaAdvice.class)
                        .on(owner.staticMethod("validateQuotaKeyValue", descriptor)),
                FaultHandler.around(AlterEntityAdvice.class).on(owner.method("alterClientQuotaEntity", ofAlter)));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile owner) {
        return List.of(KafkaQuotaEntities.class);
    }

    /** Skips Kafka's code if the agent has rejected the change. */
    private static final class AlterEntityAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(
                @Advice.Argument(0) Object entity,
                @Advice.Argument(1) Map<?, ?> quotas,
                @Advice.Argument(3) Map<Object, Object> errors) {
            return KafkaQuotaEntities.reject(entity, quotas, errors);
        }
    }

    private static final class ValidateQuotaAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.Argument(1) String key, @Advice.Argument(value = 2, readOnly = false) double value) {
            if (QuotaCallbacks.isOurs(key) && !Double.isFinite(value)) {
                // Every version refuses this value: as not finite, or as below 0.
                value = Double.NEGATIVE_INFINITY;
            }
        }
    }
}
