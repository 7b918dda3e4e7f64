package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.Generation;
import java.util.List;
import java.util.function.Function;
import net.bytebuddy.asm.AsmVisitorWrapper;

/** For a feature that needs no advice, but only the calls that one adapter makes into Kafka. */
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
