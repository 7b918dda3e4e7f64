package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Shows the guard each request that adds partitions or offsets to a transaction, or ends it. */
final class TransactionHook implements Hook {
    private static final String DESCRIBE =
            "(Ljava/lang/String;)Lorg/apache/kafka/common/message/DescribeTransactionsResponseData$TransactionState;";

    @Override
    public List<String> owners() {
        return List.of(CompatibilityCheck.KAFKA_APIS);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile apis) throws Unsupported {
        return List.of(
                FaultHandler.around(AddToTransactionAdvice.class).on(apis.handler("handleAddPartitionsToTxnRequest")),
                FaultHandler.around(AddToTransactionAdvice.class).on(apis.handler("handleAddOffsetsToTxnRequest")),
                FaultHandler.around(EndTransactionAdvice.class).on(apis.handler("handleEndTxnRequest")));
    }

    private static final class AddToTransactionAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerCallbacks.interceptAddToTransaction(apis, request);
        }
    }

    private static final class EndTransactionAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class, suppress = Throwable.class)
        static boolean enter(@Advice.This Object apis, @Advice.Argument(0) Object request) {
            return BrokerCallbacks.interceptEndTransaction(apis, request);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile apis) throws Unsupported {
        // The adapter calls this one by reflection.
        apis.returnedBy("txnCoordinator").method("handleDescribeTransactions", DESCRIBE);
        return apis.generation().transactionCode();
    }
}
