package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.IdSelfTest;
import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.ids.IdForm;
import io.tollgate.kafka.ids.IdListing;

/**
 * The methods that {@link CoordinatorHook} calls from Kafka's {@code TransactionStateManager}. They
 * are public only because Kafka's packages call them.
 */
public final class IdCallbacks {
    private IdCallbacks() {}

    /**
     * Returns the map or {@code Pool} that a load is to fill. Like Kafka's own allocation of that
     * map, this method fails only for lack of memory.
     */
    public static Object created(Object kafkas, Object manager) throws ReflectiveOperationException {
        IdForm form = IdSelfTest.here().form();
        if (form == null) {
            return kafkas;
        }
        return KafkaStateManager.install(
                kafkas, HeapCallbacks.budget().ids().newMap(new KafkaStateManager(manager), form));
    }

    /** Goes on with the packed IDs, after Kafka's expiry has seen the unpacked ones. */
    public static void hasExpired(Object manager) throws ReflectiveOperationException {
        HeapCallbacks.budget().idWalks().expire(new KafkaStateManager(manager));
    }

    /** Returns the response to ListTransactions, or null if Kafka's own code is to build it. */
    public static Object list(Object manager, Object[] filters) {
        if (IdListing.isShowing() || IdSelfTest.here().form() == null) {
            return null;
        }
        return HeapCallbacks.budget().idWalks().list(new KafkaStateManager(manager), filters);
    }
}
