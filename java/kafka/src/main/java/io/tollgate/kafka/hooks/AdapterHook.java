package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import java.util.List;
import java.util.function.Function;
import net.bytebuddy.asm.AsmVisitorWrapper;

/**
 * A hook that adds no advice, and only names one adapter. The hook fits if Kafka has every class
 * and member that the adapter uses.
 */
final class AdapterHook implements Hook {
    private final Function<Generation, Class<?>> adapter;

    AdapterHook(Function<Generation, Class<?>> adapter) {
        this.adapter = adapter;
    }

    @Override
    public List<String> owners() {
        return List.of(CompatibilityCheck.KAFKA_APIS);
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile apis) {
        return List.of();
    }

    @Override
    public List<Class<?>> adapters(KafkaClassFile apis) throws Unsupported {
        return List.of(adapter.apply(apis.generation()));
    }
}
