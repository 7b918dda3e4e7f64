package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.named;

import io.tollgate.kafka.broker.KafkaSends;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Tells the heap's budget for how long Kafka keeps a response, so that a long list counts until its
 * client has read it. Kafka updates a request's metrics when it lets go of the response, also if
 * the connection has closed.
 */
final class SendHook implements Hook {
    private static final String BUILD_DESCRIPTOR =
            "(Lorg/apache/kafka/common/requests/AbstractResponse;)Lorg/apache/kafka/common/network/Send;";

    /** Its parameters differ between versions. */
    private static final String UPDATE_METRICS = "updateRequestMetrics";

    @Override
    public List<String> owners() {
        return List.of("org.apache.kafka.network.Request", "kafka.network.RequestChannel$Request");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile request) throws Unsupported {
        if (request.methods(named(UPDATE_METRICS)).isEmpty()) {
            throw new Unsupported(request.name() + "." + UPDATE_METRICS + " is missing");
        }
        return List.of(
                FaultHandler.around(BuiltAdvice.class).on(request.method("buildResponseSend", BUILD_DESCRIPTOR)),
                FaultHandler.around(SentAdvice.class).on(named(UPDATE_METRICS)));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile request) {
        return List.of(KafkaSends.class);
    }

    private static final class BuiltAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object request, @Advice.Return Object send) {
            ResponseCallbacks.built(request, send);
        }
    }

    private static final class SentAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.This Object request) {
            ResponseCallbacks.sent(request);
        }
    }
}
