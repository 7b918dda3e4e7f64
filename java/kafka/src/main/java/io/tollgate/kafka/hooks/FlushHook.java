package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Syncs the agent's files when Kafka syncs a log, just before it moves the recovery point. After a
 * roll, Kafka does that in the background. Without this hook, a roll syncs them at once.
 */
final class FlushHook implements Hook {
    private final LogHook log = new LogHook();

    @Override
    public List<String> owners() {
        return log.owners();
    }

    @Override
    public boolean isIn(KafkaClassFile owner) {
        return log.isIn(owner);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) throws Unsupported {
        return List.of(FaultHandler.around(FlushAdvice.class).on(owner.method("flush", "(JZ)V")));
    }

    private static final class FlushAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.FieldValue(LogHook.STATE) Object manager, @Advice.Argument(0) long offset) {
            SnapshotCallbacks.willFlush(manager, offset);
        }
    }
}
