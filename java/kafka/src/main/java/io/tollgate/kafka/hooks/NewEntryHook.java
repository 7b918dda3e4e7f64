package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaTopics;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * Tells the agent of each producer entry that Kafka adds or loads. This hook changes no state of
 * Kafka, and needs only one field and one method of {@code ProducerStateManager}. So it may fit a
 * Kafka version that {@link ProducerStateHook} does not fit.
 */
final class NewEntryHook implements Hook {
    private static final String PARTITION = "topicPartition";

    @Override
    public List<String> owners() {
        return List.of(ProducerStateHook.MANAGER);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile manager) throws Unsupported {
        manager.field(PARTITION, "org.apache.kafka.common.TopicPartition");
        String descriptor = "(J" + CompatibilityCheck.descriptor(ProducerStateHook.ENTRY) + ")V";
        return List.of(FaultHandler.around(AddedAdvice.class).on(manager.method("addProducerId", descriptor)));
    }

    private static final class AddedAdvice {
        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit(
                @Advice.This Object manager,
                @Advice.FieldValue(PARTITION) Object partition,
                @Advice.Argument(0) long producerId) {
            HeapCallbacks.added(manager, partition, producerId);
        }
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile manager) {
        return List.of(KafkaTopics.class);
    }
}
