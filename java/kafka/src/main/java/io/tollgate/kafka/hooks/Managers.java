package io.tollgate.kafka.hooks;

import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.pack.ProducerMap;
import java.lang.reflect.Field;
import java.util.Optional;

/** Finds the agent's object for a log from Kafka's ProducerStateManager: it owns that one's map. */
final class Managers {
    static final String PRODUCERS = "producers";

    /** Empty in a Kafka that keeps its entries elsewhere. Its other hooks may still fit. */
    private static final ClassValue<Optional<Field>> MAP = new ClassValue<>() {
        @Override
        protected Optional<Field> computeValue(Class<?> type) {
            try {
                Field field = type.getDeclaredField(PRODUCERS);
                field.setAccessible(true);
                return Optional.of(field);
            } catch (NoSuchFieldException e) {
                return type.getSuperclass() == null ? Optional.empty() : get(type.getSuperclass());
            }
        }
    };

    private Managers() {}

    /** @return null if the manager has Kafka's own map */
    static TrackedLog logOf(Object manager) {
        Optional<Field> map = MAP.get(manager.getClass());
        try {
            return map.isEmpty() ? null : ownerOf(map.get().get(manager));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The same for the manager's map. */
    static TrackedLog ownerOf(Object entries) {
        return entries instanceof ProducerMap<?> map && map.owner() instanceof TrackedLog log ? log : null;
    }
}
