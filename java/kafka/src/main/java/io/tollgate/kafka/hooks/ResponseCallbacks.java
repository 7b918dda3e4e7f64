package io.tollgate.kafka.hooks;

import static io.tollgate.kafka.hooks.HeapCallbacks.budget;

import io.tollgate.kafka.broker.IdSelfTest;
import io.tollgate.kafka.broker.KafkaProducerList;
import io.tollgate.kafka.broker.KafkaSends;
import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.store.ids.IdListing;

/**
 * The methods that the hooks call while Kafka builds and sends a response. They are public only
 * because Kafka's packages call them.
 */
public final class ResponseCallbacks {
    private ResponseCallbacks() {}

    /** Returns the response to ListTransactions, or null if Kafka's own code is to build it. */
    public static Object list(Object manager, Object[] filters) {
        if (IdListing.isShowing() || IdSelfTest.here().form() == null) {
            return null;
        }
        Object response = budget().idWalks().list(new KafkaStateManager(manager), filters);
        releaseUnlessFollowed();
        return response;
    }

    public static void willDescribe() {
        budget().producerLists().begin();
    }

    /**
     * Returns what is to stand for a partition in the response to DescribeProducers.
     *
     * @param part what Kafka has built, or null if it has thrown
     */
    public static Object hasDescribed(Object part) {
        boolean fits = budget().producerLists().end();
        releaseUnlessFollowed();
        return fits || part == null ? part : KafkaProducerList.askAgain(part);
    }

    /** Frees the heap of the current thread's response if no hook will say that it was sent. */
    private static void releaseUnlessFollowed() {
        if (!InstalledAgent.features().isApplied(Feature.UNSENT_RESPONSES)) {
            budget().responses().release();
        }
    }

    /** Called for each response, on the thread that has serialized it into Kafka's {@code Send}. */
    public static void built(Object request, Object send) {
        budget().responses().built(request, KafkaSends.bytesOf(send));
    }

    /** Called for each request, once its response is sent or its connection is closed. */
    public static void sent(Object request) {
        budget().responses().sent(request);
    }
}
