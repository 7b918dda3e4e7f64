package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Makes the controller refuse NaN and the infinities, which it accepts until Kafka 4.3. */
final class QuotaValueHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("org.apache.kafka.controller.ClientQuotaControlManager");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String descriptor = "(Ljava/util/Map;Ljava/lang/String;D)Lorg/apache/kafka/common/requests/ApiError;";
        return List.of(FaultHandler.around(ValidateQuotaAdvice.class)
                .on(owner.staticMethod("validateQuotaKeyValue", descriptor)));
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
