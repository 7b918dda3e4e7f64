package io.tollgate.kafka.guard;

import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.TransactionAdapter;
import io.tollgate.kafka.report.ThrottleLog;

/**
 * Applies the quota at a transaction coordinator. It keeps each transactional ID for days, so a new
 * one is charged when its client asks for a producer ID ({@link NewTransactionalIds}).
 *
 * <p>That producer ID may be forgotten since. When a transaction ends, Kafka writes a marker to
 * each partition that was added to it. The marker leaves the producer ID in the partition without
 * any produce request. So a new producer ID is charged when a client adds something to its
 * transaction, to the quota on the coordinator's broker.
 *
 * <p>With the newer protocol (KIP-890) clients add nothing themselves. The partition's leader does
 * it for them, after {@link Guard} has let the produce request pass.
 *
 * <p>The decision on a request that adds:
 * <ol>
 *   <li>The engine knows the producer ID: pass.
 *   <li>This broker does not coordinate the transaction: pass, and Kafka refuses it.
 *   <li>The coordinator or one of the partitions has the producer ID already: remember it without a
 *       charge, and pass. So nobody is charged again after a restart or a change of the
 *       coordinator.
 *   <li>Charge it. Over the quota: refuse.
 * </ol>
 *
 * <p>A client that gives up then aborts its transaction. Kafka has nothing to abort, and answers
 * with an error that is fatal to producers of librdkafka. So the agent answers such an abort with
 * success.
 */
final class TransactionGuard {
    /**
     * If a client is not told the throttle time, its next request waits at the broker. This bound
     * keeps that wait well below its request timeout (30 s by default).
     */
    private static final int MAX_UNTOLD_MS = 10_000;

    private final BrokerAdapter broker;
    private final TransactionAdapter transactions;
    private final ProducerIdQuota quota;
    private final ThrottleLog throttles;
    private final NewTransactionalIds newIds;

    TransactionGuard(BrokerAdapter broker, ProducerIdQuota quota, ThrottleLog throttles, NewTransactionalIds newIds) {
        this.broker = broker;
        this.transactions = broker.transactions();
        this.quota = quota;
        this.throttles = throttles;
        this.newIds = newIds;
    }

    /** @return true if the request for a producer ID was refused */
    boolean interceptInit(Object request, long nowMs) {
        String transactionalId = transactions.newTransactionalId(request);
        if (transactionalId == null) {
            return false;
        }
        Client client = broker.client(request);
        if (!RefusalCode.retriesInit(client.software(), broker.version(request))) {
            newIds.chargeOrCount(broker.user(request), client, transactionalId, nowMs);
            return false;
        }
        int throttleMs = newIds.charge(broker.user(request), client, transactionalId, nowMs);
        if (throttleMs == 0) {
            return false;
        }
        refuse(request, client, RefusalCode.COORDINATOR_LOAD_IN_PROGRESS, throttleMs, nowMs);
        return true;
    }

    /** @return true if the request was refused */
    boolean interceptAdd(Object request, long nowMs) {
        long producerId = transactions.producerId(request);
        if (producerId == BrokerAdapter.NONE) {
            return false;
        }
        String user = broker.user(request);
        if (quota.isKnown(user, producerId, nowMs)) {
            return false;
        }
        switch (transactions.presence(request)) {
            case NOT_LED:
                return false;
            case PRESENT:
                // Once its client starts anew, the coordinator no longer shows that it was there.
                quota.remember(user, producerId, nowMs);
                return false;
            default:
        }
        newIds.rememberPaid(user, nowMs);
        Client client = broker.client(request);
        int throttleMs = quota.charge(user, client, producerId, nowMs);
        if (throttleMs == 0) {
            return false;
        }
        refuse(request, client, RefusalCode.CONCURRENT_TRANSACTIONS, throttleMs, nowMs);
        return true;
    }

    private void refuse(Object request, Client client, short errorCode, int throttleMs, long nowMs) {
        String user = broker.user(request);
        boolean tellClient = RefusalCode.takesThrottleTimeInTransactions(client.software());
        transactions.refuse(
                request,
                errorCode,
                Guard.overQuota(user, throttleMs),
                tellClient ? throttleMs : Math.min(throttleMs, MAX_UNTOLD_MS),
                tellClient);
        throttles.add(user, nowMs);
    }

    /**
     * @return true if the abort was answered; only for a producer ID that was never admitted here
     */
    boolean interceptEnd(Object request, long nowMs) {
        long producerId = transactions.emptyAbort(request);
        if (producerId == BrokerAdapter.NONE || quota.isKnown(broker.user(request), producerId, nowMs)) {
            return false;
        }
        transactions.confirmAbort(request);
        return true;
    }
}
