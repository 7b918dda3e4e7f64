package io.tollgate.kafka.hooks;

import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.store.map.ProducerMap;
import java.lang.reflect.Field;
import java.util.Optional;

/**
 * Finds the {@link TrackedLog} that belongs to one of Kafka's {@code ProducerStateManager} objects.
 * The manager's map of entries is a {@link ProducerMap}, and the owner of that map is the
 * {@code TrackedLog}.
 */
final class Managers {
    static final String PRODUCERS = "producers";

    /**
     * The field that holds the map of entries, for each class of manager. The value is empty if
     * this Kafka version has no such field. That is not an error, because hooks that do not need
     * the field may still fit.
     */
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

    /**
     * Returns the tracked log of a {@code ProducerStateManager}, or null if the agent has not
     * replaced the manager's map.
     */
    static TrackedLog logOf(Object manager) {
        Optional<Field> map = MAP.get(manager.getClass());
        try {
            return map.isEmpty() ? null : ownerOf(map.get().get(manager));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the tracked log that owns a map of entries, or null if no tracked log owns it. */
    static TrackedLog ownerOf(Object entries) {
        return entries instanceof ProducerMap<?> map && map.owner() instanceof TrackedLog log ? log : null;
    }
}
