package io.tollgate.kafka.hooks;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Syncs a log's packed files when Kafka flushes the log, before Kafka moves the recovery point.
 * After a segment roll, Kafka flushes in the background. Without this hook, the thread that rolls
 * the segment has to sync the packed files itself.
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
