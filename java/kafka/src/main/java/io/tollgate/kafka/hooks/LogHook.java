package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.namedOneOf;

import io.tollgate.kafka.broker.LastRecords;
import io.tollgate.kafka.broker.LogDirectories;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.implementation.bytecode.assign.Assigner;

/**
 * Tells the heap's budget of each log that is opened or closed, also of those without a partition.
 * It also shows the log cleaner the packed entries.
 */
final class LogHook implements Hook {
    static final String SINCE_4_1 = "org.apache.kafka.storage.internals.log.UnifiedLog";
    static final String STATE = "producerStateManager";

    @Override
    public List<String> owners() {
        return List.of(SINCE_4_1, "kafka.log.UnifiedLog");
    }

    @Override
    public boolean isIn(KafkaClassFile owner) {
        return owner.hasField(STATE);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile log) throws Unsupported {
        log.field(STATE, ProducerStateHook.MANAGER);
        log.field("lock", "java.lang.Object");
        // LogDirectories calls these two.
        log.method("parentDir", "()Ljava/lang/String;");
        log.method("logDirFailureChannel", "()Lorg/apache/kafka/storage/internals/log/LogDirFailureChannel;");
        String map = log.name().equals(SINCE_4_1) ? "java.util.Map" : "scala.collection.mutable.Map";
        return List.of(
                FaultHandler.around(OpenedAdvice.class).on(isConstructor()),
                FaultHandler.around(CleanerAdvice.class)
                        .on(log.method("lastRecordsOfActiveProducers", "()" + CompatibilityCheck.descriptor(map))),
                FaultHandler.around(CloseAdvice.class).on(log.method("close", "()V")),
                FaultHandler.around(ClosedAdvice.class)
                        .on(log.method("delete", "()V")
                                // For a directory that fails. The name depends on the version.
                                .or(namedOneOf("closeHandlers", "closeQuietly"))));
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile log) {
        return List.of(LastRecords.class, LogDirectories.class);
    }

    private static final class OpenedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object log,
                @Advice.FieldValue(STATE) Object manager,
                @Advice.FieldValue("lock") Object lock) {
            HeapCallbacks.opened(log, manager, lock);
        }
    }

    /**
     * Skips Kafka's code if the agent answers. A failure reaches the cleaner, which then leaves the
     * log alone. Kafka's code would miss packed entries, and the cleaner would drop their batches.
     */
    private static final class CleanerAdvice {
        @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
        static Object enter(
                @Advice.This Object log,
                @Advice.FieldValue(STATE) Object manager,
                @Advice.FieldValue("lock") Object lock) {
            return HeapCallbacks.lastRecords(log, manager, lock);
        }

        @Advice.OnMethodExit
        static void exit(
                @Advice.Enter Object view,
                @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object lastRecords) {
            if (view != null) {
                lastRecords = view;
            }
        }
    }

    private static final class CloseAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.FieldValue(STATE) Object manager) {
            try {
                SnapshotCallbacks.willClose(manager);
            } finally {
                HeapCallbacks.closed(manager);
            }
        }

        @Advice.OnMethodExit(onThrowable = Throwable.class, suppress = Throwable.class)
        static void exit(@Advice.FieldValue(STATE) Object manager) {
            HeapCallbacks.hasClosed(manager);
        }
    }

    private static final class ClosedAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.FieldValue(STATE) Object manager) {
            HeapCallbacks.closed(manager);
            HeapCallbacks.hasClosed(manager);
        }
    }
}
