package io.tollgate.kafka.compat;

import java.lang.invoke.VarHandle;
import kafka.log.UnifiedLog;

/** 3.5 to 4.0: the log is a Scala class. */
@NeedsPrivateField(owner = "kafka.log.UnifiedLog", field = "lock", type = "java.lang.Object")
public final class Kafka35Logs implements Logs {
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
