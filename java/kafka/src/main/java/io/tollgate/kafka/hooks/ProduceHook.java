package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.matcher.ElementMatchers;

/**
 * Gives each broker a guard, and shows it each produce request. Without this hook the agent is
 * disabled. Its adapters are those that decide on the broker's {@link KafkaClassFile#generation}.
 */
final class ProduceHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of(CompatibilityCheck.KAFKA_APIS);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile apis) throws Unsupported {
        return List.of(
                FaultHandler.around(ProduceAdvice.class).on(apis.handler(CompatibilityCheck.HANDLE_PRODUCE)),
                FaultHandler.around(CreatedAdvice.class).on(ElementMatchers.isConstructor()),
                FaultHandler.around(ClosedAdvice.class).on(apis.method("close", "()V")));
    }

    /** Skips Kafka's code if the agent handles the request. */
    private static final class ProduceAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerCallbacks.interceptProduce(apis, request);
        }
    }

    private static final class CreatedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object apis, @Advice.FieldValue("quotas") Object quotaManagers) {
            BrokerCallbacks.created(apis, quotaManagers);
        }
    }

    private static final class ClosedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object apis) {
            BrokerCallbacks.closed(apis);
        }
    }
}
