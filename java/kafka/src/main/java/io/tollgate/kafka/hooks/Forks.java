package io.tollgate.kafka.hooks;

import java.util.Arrays;

/**
 * Some forks of Kafka handle produce requests in a subclass of KafkaApis, which may never call the
 * hooked method.
 */
final class Forks {
    private Forks() {}

    static void requireKafkasHandler(Class<?> apis) {
        for (Class<?> type = apis; type != null; type = type.getSuperclass()) {
            if (type.getName().equals(CompatibilityCheck.KAFKA_APIS)) {
                return;
            }
            if (Arrays.stream(type.getDeclaredMethods())
                    .anyMatch(method -> method.getName().equals(CompatibilityCheck.HANDLE_PRODUCE))) {
                throw new IllegalStateException(
                        "unsupported fork of Kafka, which handles produce requests in " + type.getName());
            }
        }
    }
}
