package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Shortens the list of packed entries for DescribeProducers, whose answer is in the heap as a
 * whole. It hooks the partition and not the log, because a fork may use the log's list for other
 * ends.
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
