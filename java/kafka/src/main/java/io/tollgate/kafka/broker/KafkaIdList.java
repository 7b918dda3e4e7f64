package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.ids.IdListing;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import java.util.function.LongPredicate;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * One response to ListTransactions, which Kafka's own code builds page by page ({@link IdListing}).
 * It has all unpacked IDs that pass the filters, and the packed ones up to a size.
 */
public final class KafkaIdList {
    public static final String METHOD = "listTransactionStates";

    /** The heap that a listed ID takes beside the copies of its name: as objects, and as bytes. */
    private static final int LISTED_BYTES = 160;

    private static final List<String> FINISHED_STATES = List.of("Empty", "CompleteCommit", "CompleteAbort");

    private final KafkaStateManager manager;
    /** The arguments of Kafka's method. The second is the set of states to list. */
    private final Object[] filters;

    private final LongPredicate allowance;
    private long freeBytes;
    private boolean isComplete = true;

    /**
     * Creates an empty response.
     *
     * @param maxBytes the size in the heap from which the response takes no more packed IDs
     * @param allowance grants further bytes of heap, or returns false if the client is to ask again
     */
    public KafkaIdList(KafkaStateManager manager, Object[] filters, long maxBytes, LongPredicate allowance) {
        this.manager = manager;
        this.filters = filters.clone();
        this.freeBytes = maxBytes;
        this.allowance = allowance;
    }

    /** Returns a response that only says that the broker has failed. */
    public static Object failure() {
        return new ListTransactionsResponseData().setErrorCode(Errors.UNKNOWN_SERVER_ERROR.code());
    }

    /** Returns the response, or null if Kafka rejects the filters and is to say so itself. */
    public Object build() throws Exception {
        ListTransactionsResponseData response;
        try {
            response = list(List.of());
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof ApiException) {
                return null;
            }
            throw e;
        }
        List<IdListing.Snapshot> partitions =
                manager.maps().stream().map(IdListing::snapshot).toList();
        for (IdListing.Snapshot ids : partitions) {
            if (isValid(response)) {
                add(ids.unpacked(), false, response);
            }
        }
        for (IdListing.Snapshot ids : wantsFinished() ? partitions : List.<IdListing.Snapshot>of()) {
            while (isComplete && isValid(response) && ids.hasMorePacked()) {
                isComplete = freeBytes > 0;
                if (isComplete) {
                    add(ids.nextPacked(), true, response);
                }
            }
        }
        return isValid(response) ? response : new ListTransactionsResponseData().setErrorCode(response.errorCode());
    }

    private static boolean isValid(ListTransactionsResponseData response) {
        return response.errorCode() == Errors.NONE.code();
    }

    /** Whether the response has looked at all packed IDs. */
    public boolean isComplete() {
        return isComplete;
    }

    /**
     * Adds the IDs of a page that pass the filters. Kafka makes two copies of each name in UTF-8: to
     * learn the response's size, and to send it.
     *
     * @param isCopy whether the names on the page are copies, too, which only this response keeps
     */
    private void add(List<Object> page, boolean isCopy, ListTransactionsResponseData response) throws Exception {
        ListTransactionsResponseData part = list(page);
        long bytes = 0;
        for (TransactionState id : part.transactionStates()) {
            String name = id.transactionalId();
            bytes += LISTED_BYTES + 2L * Utils.utf8Length(name) + (isCopy ? ObjectSizes.ofText(name) : 0);
        }
        freeBytes -= bytes;
        response.transactionStates().addAll(part.transactionStates());
        // Each client asks again after this error.
        response.setErrorCode(allowance.test(bytes) ? part.errorCode() : Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
    }

    private ListTransactionsResponseData list(List<Object> page) throws Exception {
        return IdListing.show(
                page, () -> (ListTransactionsResponseData) Reflection.call(manager.manager(), METHOD, filters));
    }

    /** Whether a packed ID can pass the filter of states. Flink asks only for open transactions. */
    private boolean wantsFinished() {
        @SuppressWarnings("unchecked") // The hook has checked the parameter's type.
        scala.collection.Set<String> states = (scala.collection.Set<String>) filters[1];
        // A method reference would name the trait that declares it, which only Scala 2.13 has.
        return states.isEmpty() || FINISHED_STATES.stream().anyMatch(state -> states.contains(state));
    }
}
