package io.tollgate.kafka.hooks;

import java.util.Arrays;

/**
 * Detects forks of Kafka that handle produce requests in a subclass of {@code KafkaApis}. Such a
 * subclass may never call the hooked method, so the agent cannot guard that broker.
 */
final class Forks {
    private Forks() {}

    /**
     * Checks that a broker handles produce requests with the method of {@code KafkaApis} itself.
     *
     * @param apis the runtime class of the broker's {@code KafkaApis} object
     * @throws IllegalStateException if a subclass declares its own handler
     */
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
