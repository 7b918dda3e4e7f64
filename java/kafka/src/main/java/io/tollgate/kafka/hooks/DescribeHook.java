package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Limits the number of packed entries in a DescribeProducers response, because Kafka builds the
 * whole response in the heap. The advice is on {@code Partition} and not on the log, because a fork
 * may use the log's list of producers for other purposes.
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

    private static final class DescribeAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter() {
            HeapCallbacks.willDescribe();
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit() {
            HeapCallbacks.hasDescribed();
        }
    }
}
