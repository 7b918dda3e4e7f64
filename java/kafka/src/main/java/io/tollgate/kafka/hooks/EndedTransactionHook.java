package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.EndedTransactions;
import java.util.List;
import java.util.TreeMap;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Tells the agent when a log keeps too many ended transactions ({@link EndedTransactions}). */
final class EndedTransactionHook implements Hook {
    private static final String ENDED = "unreplicatedTxns";
    private static final String COMPLETED = "org.apache.kafka.storage.internals.log.CompletedTxn";
    private static final String METADATA = "org.apache.kafka.storage.internals.log.TxnMetadata";

    @Override
    public List<String> owners() {
        return List.of(ProducerStateHook.MANAGER);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile manager) throws Unsupported {
        manager.field(ENDED, "java.util.TreeMap");
        // Merging two ended transactions would lose any field that the agent does not know.
        manager.other(METADATA).onlyFields("producerId", "firstOffset", "lastOffset");
        String descriptor = "(" + CompatibilityCheck.descriptor(COMPLETED) + ")V";
        return List.of(FaultHandler.around(CompletedAdvice.class).on(manager.method("completeTxn", descriptor)));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile manager) {
        return List.of(EndedTransactions.class);
    }

    /**
     * Calls the agent if a log has more than {@link EndedTransactions#MAX} ended transactions. The
     * advice runs at the end of each transaction, so it normally only compares two numbers.
     */
    private static final class CompletedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(@Advice.This Object manager, @Advice.FieldValue(ENDED) TreeMap<Long, ?> ended) {
            if (ended.size() > EndedTransactions.MAX) {
                HeapCallbacks.hasTooManyEnded(manager, ended);
            }
        }
    }
}
