package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.IdSelfTest;
import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.store.ids.IdForm;

/**
 * The methods that {@link CoordinatorHook} calls from Kafka's {@code TransactionStateManager}. The
 * methods are public only because Kafka's packages call them.
 */
public final class IdCallbacks {
    private IdCallbacks() {}

    /**
     * Returns the map or {@code Pool} into which the coordinator is to load the transactional IDs
     * of a partition. Like Kafka's own allocation of that map, this method fails only for lack of
     * memory.
     *
     * @param kafkas the empty map or {@code Pool} that Kafka has just created
     * @param manager Kafka's {@code TransactionStateManager}
     */
    public static Object created(Object kafkas, Object manager) throws ReflectiveOperationException {
        IdForm form = IdSelfTest.here().form();
        if (form == null) {
            return kafkas;
        }
        return KafkaStateManager.install(
                kafkas, HeapCallbacks.budget().ids().newMap(new KafkaStateManager(manager), form));
    }

    /**
     * Starts the expiry of packed transactional IDs. Called after Kafka's own expiry, which sees
     * only the unpacked IDs.
     */
    public static void hasExpired(Object manager) throws ReflectiveOperationException {
        HeapCallbacks.budget().idWalks().expire(new KafkaStateManager(manager));
    }
}
