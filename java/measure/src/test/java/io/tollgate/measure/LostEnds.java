package io.tollgate.measure;

import io.tollgate.it.broker.Relay;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * A network that loses the first successful response to each EndTxn, so that its client repeats it.
 */
final class LostEnds {
    /**
     * The time in which a coordinator completes a transaction. A retry then finds a finished ID.
     */
    private static final long COMPLETION_MS = 300;

    private record End(RequestHeader header, String id) {}

    /** The transactional IDs whose client is repeating its EndTxn. */
    private final Set<String> repeating = ConcurrentHashMap.newKeySet();

    private final AtomicInteger retired = new AtomicInteger();
    private volatile boolean isLosing;

    void setLosing(boolean loses) {
        isLosing = loses;
    }

    /** Returns how many repeated requests got {@code CONCURRENT_TRANSACTIONS}. */
    int retired() {
        return retired.get();
    }

    /** Returns the filter for one connection. */
    Relay.Filter filter() {
        Map<Integer, End> byCorrelation = new ConcurrentHashMap<>();
        return new Relay.Filter() {
            @Override
            public boolean passesRequest(ByteBuffer request) {
                if (request.getShort(request.position()) == ApiKeys.END_TXN.id) {
                    RequestHeader header = RequestHeader.parse(request);
                    var end = new EndTxnRequestData(new ByteBufferAccessor(request), header.apiVersion());
                    byCorrelation.put(header.correlationId(), new End(header, end.transactionalId()));
                }
                return true;
            }

            @Override
            public boolean passesAnswer(ByteBuffer answer) throws InterruptedException {
                End end = byCorrelation.remove(answer.getInt(answer.position()));
                return end == null || !isLosing || passes(end, answer);
            }
        };
    }

    private boolean passes(End end, ByteBuffer answer) throws InterruptedException {
        Set<Errors> errors =
                AbstractResponse.parseResponse(answer, end.header).errorCounts().keySet();
        if (errors.contains(Errors.CONCURRENT_TRANSACTIONS) && repeating.contains(end.id)) {
            retired.incrementAndGet();
        }
        if (!errors.contains(Errors.NONE) || repeating.remove(end.id)) {
            return true;
        }
        repeating.add(end.id);
        Thread.sleep(COMPLETION_MS);
        return false;
    }
}
