package io.tollgate.kafka.hooks;

import io.tollgate.kafka.store.run.StoreException;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Replaces a {@link StoreException} that {@code LogLoader.load} throws with its cause, an
 * {@code IOException}. Kafka then fails only that log directory, and not the whole startup. The
 * store must not throw the {@code IOException} directly, because log recovery would then delete
 * segments.
 */
final class LoaderHook implements Hook {
    @Override
    public List<String> owners() {
        return List.of("org.apache.kafka.storage.internals.log.LogLoader", "kafka.log.LogLoader");
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile loader) throws Unsupported {
        String offsets = CompatibilityCheck.descriptor("org.apache.kafka.storage.internals.log.LoadedLogOffsets");
        return List.of(FaultHandler.around(LoadAdvice.class).on(loader.method("load", "()" + offsets)));
    }

    private static final class LoadAdvice {
        @Advice.OnMethodExit(onThrowable = RuntimeException.class, suppress = Throwable.class)
        static void exit(@Advice.Thrown(readOnly = false) Throwable thrown) {
            if (thrown instanceof StoreException) {
                thrown = thrown.getCause();
            }
        }
    }
}
