package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** Tells of the entries that Kafka drops for their age. The heap's budget works without it. */
final class ExpiryHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of(ProducerStateHook.MANAGER);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile manager) throws Unsupported {
        String descriptor = "(J" + CompatibilityCheck.descriptor(ProducerStateHook.ENTRY) + ")Z";
        return List.of(FaultHandler.around(ExpiredAdvice.class).on(manager.method("isProducerExpired", descriptor)));
    }

    private static final class ExpiredAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object manager, @Advice.Argument(1) Object entry, @Advice.Return boolean isExpired) {
            if (isExpired) {
                HeapCallbacks.expired(manager, entry);
            }
        }
    }
}
