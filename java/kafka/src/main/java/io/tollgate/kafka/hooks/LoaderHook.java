package io.tollgate.kafka.hooks;

import io.tollgate.kafka.pack.StoreException;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Turns a {@link StoreException} into its IOException when it leaves the load of a log. Kafka then
 * fails that log directory, and not the whole startup. Within the load, an IOException would make a
 * recovery delete segments.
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
