package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Shows the guard each request for a producer ID, which may bring a new transactional ID. */
final class TransactionalIdHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of(CompatibilityCheck.KAFKA_APIS);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile apis) throws Unsupported {
        return List.of(FaultHandler.around(InitAdvice.class).on(apis.handler("handleInitProducerIdRequest")));
    }

    /** At the method's end, a new transactional ID has a producer ID. */
    private static final class InitAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerCallbacks.interceptInit(apis, request);
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.This Object apis) {
            BrokerCallbacks.initHandled(apis);
        }
    }
}
