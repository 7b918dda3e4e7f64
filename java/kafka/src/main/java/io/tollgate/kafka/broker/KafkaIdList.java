package io.tollgate.kafka.broker;

import io.tollgate.kafka.ids.IdListing;
import io.tollgate.kafka.ids.IdMap;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;

/**
 * One response to ListTransactions, which Kafka's own code builds page by page ({@link IdListing}).
 * It has all unpacked IDs that pass the filters, and the packed ones up to a size.
 */
public final class KafkaIdList {
    public static final String METHOD = "listTransactionStates";

    /** The heap that a listed ID takes beside two copies of its name: as objects, and as bytes. */
    private static final int LISTED_BYTES = 110;

    private static final List<String> FINISHED_STATES = List.of("Empty", "CompleteCommit", "CompleteAbort");

    private final KafkaStateManager manager;
    /** The arguments of Kafka's method. The second is the set of states to list. */
    private final Object[] filters;

    private long freeBytes;
    private boolean isComplete = true;

    /** Creates an empty response, which may take {@code maxBytes} of heap for packed IDs. */
    public KafkaIdList(KafkaStateManager manager, Object[] filters, long maxBytes) {
        this.manager = manager;
        this.filters = filters.clone();
        this.freeBytes = maxBytes;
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
        for (IdMap map : manager.maps()) {
            IdListing.Snapshot ids = IdListing.snapshot(map);
            add(ids.unpacked(), response);
            while (isComplete && response.errorCode() == Errors.NONE.code() && wantsFinished() && ids.hasMorePacked()) {
                isComplete = freeBytes > 0;
                freeBytes -= isComplete ? add(ids.nextPacked(), response) : 0;
            }
            if (response.errorCode() != Errors.NONE.code()) {
                return new ListTransactionsResponseData().setErrorCode(response.errorCode());
            }
        }
        return response;
    }

    /** Whether the response has looked at all packed IDs. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Adds the IDs of a page that pass the filters, and returns their size in bytes. */
    private long add(List<Object> page, ListTransactionsResponseData response) throws Exception {
        ListTransactionsResponseData part = list(page);
        if (part.errorCode() != Errors.NONE.code()) {
            response.setErrorCode(part.errorCode());
        }
        long bytes = 0;
        for (TransactionState id : part.transactionStates()) {
            response.transactionStates().add(id);
            bytes += LISTED_BYTES + 2L * ObjectSizes.ofText(id.transactionalId());
        }
        return bytes;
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
