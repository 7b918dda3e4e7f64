package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaProducerList;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.implementation.bytecode.assign.Assigner;

/**
 * Limits the heap of a DescribeProducers response, because Kafka builds the whole response there.
 * The advice is on {@code Partition} and not on the log, because a fork may use the log's list of
 * producers for other purposes.
 */
final class DescribeHook implements Hook {
    private static final String ANSWER =
            "org.apache.kafka.common.message.DescribeProducersResponseData$PartitionResponse";

    @Override
    public List<String> owners() {
        return List.of("kafka.cluster.Partition");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile partition) throws Unsupported {
        return List.of(FaultHandler.around(DescribeAdvice.class)
                .on(partition.method("activeProducerState", "()" + CompatibilityCheck.descriptor(ANSWER))));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile partition) {
        return List.of(KafkaProducerList.class);
    }

    private static final class DescribeAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter() {
            ResponseCallbacks.willDescribe();
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object part) {
            part = ResponseCallbacks.hasDescribed(part);
        }
    }
}
