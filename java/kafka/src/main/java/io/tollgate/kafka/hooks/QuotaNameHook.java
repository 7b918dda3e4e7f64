package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaQuotaNames;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import net.bytebuddy.matcher.ElementMatcher;

/**
 * Adds the agent's quota to Kafka's lists of quotas. The controller checks names against them.
 * kafka-configs shows them in its help, and checks names itself before it sends them.
 */
final class QuotaNameHook implements Hook {
    private static final String SINCE_4_0 = "org.apache.kafka.server.config.QuotaConfig";
    private static final String SINCE_3_8 = "org.apache.kafka.server.config.QuotaConfigs";
    private static final String SINCE_3_5 = "org.apache.kafka.common.config.internals.QuotaConfigs";

    @Override
    public List<String> owners() {
        return List.of(SINCE_4_0, SINCE_3_8, SINCE_3_5);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        String returnsNames = "()Lorg/apache/kafka/common/config/ConfigDef;";
        return List.of(
                FaultHandler.around(QuotaNamesAdvice.class)
                        .on(owner.staticMethod("userAndClientQuotaConfigs", returnsNames)),
                FaultHandler.around(QuotaNamesAdvice.class)
                        .on(owner.staticMethod("scramMechanismsPlusUserAndClientQuotaConfigs", returnsNames)),
                FaultHandler.around(IsQuotaNameAdvice.class).on(isQuotaName(owner)));
    }

    private static ElementMatcher<MethodDescription> isQuotaName(KafkaClassFile owner) throws Unsupported {
        return owner.name().equals(SINCE_3_5)
                ? owner.staticMethod("isClientOrUserConfig", "(Ljava/lang/String;)Z")
                : owner.staticMethod("isClientOrUserQuotaConfig", "(Ljava/lang/String;)Ljava/lang/Boolean;");
    }

    private static final class QuotaNamesAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.Return Object names) {
            QuotaCallbacks.addName(names);
        }
    }

    /** The method returns a boolean or a Boolean. */
    private static final class IsQuotaNameAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.Argument(0) String name,
                @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object known) {
            if (QuotaCallbacks.isOurs(name)) {
                known = Boolean.TRUE;
            }
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile owner) {
        return List.of(KafkaQuotaNames.class);
    }
}
