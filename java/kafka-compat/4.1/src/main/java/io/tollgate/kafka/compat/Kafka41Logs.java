package io.tollgate.kafka.compat;

import java.lang.invoke.VarHandle;
import org.apache.kafka.storage.internals.log.UnifiedLog;

/** Since 4.1: the log is a Java class. */
@NeedsPrivateField(
        owner = "org.apache.kafka.storage.internals.log.UnifiedLog",
        field = "lock",
        type = "java.lang.Object")
public final class Kafka41Logs implements Logs {
    /** Guards the producer state, which is a plain HashMap. */
    private static final VarHandle LOCK = PrivateField.of(UnifiedLog.class, "lock", Object.class);

    @Override
    public boolean hasProducer(Object log, long producerId) {
        UnifiedLog unified = (UnifiedLog) log;
        synchronized ((Object) LOCK.get(unified)) {
            return unified.producerStateManager().lastEntry(producerId).isPresent();
        }
    }

    @Override
    public boolean hasOpenTransaction(Object log, long producerId) {
        UnifiedLog unified = (UnifiedLog) log;
        synchronized ((Object) LOCK.get(unified)) {
            return unified.producerStateManager()
                    .lastEntry(producerId)
                    .map(entry -> entry.currentTxnFirstOffset().isPresent())
                    .orElse(false);
        }
    }
}
