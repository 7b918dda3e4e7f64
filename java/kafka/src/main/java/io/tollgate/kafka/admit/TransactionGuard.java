package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.heap.NewEntries;
import io.tollgate.kafka.admit.heap.Requester;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.broker.TransactionAdapter;
import io.tollgate.kafka.config.Account;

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
 * it for them, after {@link ProduceGuard} has let the produce request pass.
 *
 * <p>The decision on a request that adds:
 * <ol>
 *   <li>Open transactions endanger the heap, and it has no room for this client's: refuse.
 *   <li>The engine knows the producer ID: pass.
 *   <li>This broker does not coordinate the transaction, or the user lacks a permission: pass, and
 *       Kafka refuses it.
 *   <li>The coordinator has the producer ID already, or a topic that the user may write to has had
 *       it here: remember it without a charge, and pass. So nobody is charged again after a restart
 *       or a change of the coordinator.
 *   <li>The heap is in danger, and this client adds too much: refuse.
 *   <li>Charge it. Over the quota: refuse, but not for long ({@link TransactionalWaits}).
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
    private final TransactionalWaits waits;
    private final OldProducers oldProducers;
    private final HeapGuard heap;
    private final NewTransactionalIds newIds;
    private final HeldConnections held;

    TransactionGuard(
            BrokerAdapter broker,
            ProducerIdQuota quota,
            TransactionalWaits waits,
            OldProducers oldProducers,
            HeapGuard heap,
            NewTransactionalIds newIds,
            HeldConnections held) {
        this.broker = broker;
        this.transactions = broker.transactions();
        this.quota = quota;
        this.waits = waits;
        this.oldProducers = oldProducers;
        this.heap = heap;
        this.newIds = newIds;
        this.held = held;
    }

    /** @return true if the request for a producer ID was refused */
    boolean interceptInit(Object request, long nowMs) {
        String transactionalId = transactions.newTransactionalId(request);
        if (transactionalId == null) {
            return false;
        }
        String user = broker.user(request);
        Client client = broker.client(request).asTransactional();
        Requester requester = heap.requester(request, user, quota.source(client), true);
        short errorCode = RefusalCode.COORDINATOR_LOAD_IN_PROGRESS;
        int throttleMs = heap.waitMsForTransactionalId(requester, transactionalId, nowMs);
        if (throttleMs > 0) {
            quota.countRefused(user, client, NewTransactionalIds.key(transactionalId), nowMs);
            return refuse(request, client, errorCode, Cause.HEAP, throttleMs, nowMs);
        }
        int timeoutMs = transactions.timeoutMs(request);
        int mostRefusals = RefusalCode.mostRefusalsOfInit(client.software(), broker.version(request));
        int leastMs = 1 + TransactionalWaits.longestMs(timeoutMs) / mostRefusals;
        throttleMs = newIds.charge(user, client, transactionalId, timeoutMs, leastMs, nowMs);
        if (throttleMs > 0) {
            return refuse(request, client, errorCode, Cause.QUOTA, throttleMs, nowMs);
        }
        heap.admitTransactionalId(requester, transactionalId, nowMs);
        return false;
    }

    /** @return true if the request was refused */
    boolean interceptAdd(Object request, long nowMs) {
        int partitions = transactions.addedPartitions(request);
        long producerId = transactions.producerId(request);
        if (producerId != BrokerAdapter.NONE
                && (refuseOpenings(request, nowMs) || refuseNewProducer(request, producerId, nowMs))) {
            return true;
        }
        heap.expectPartitions(partitions);
        return false;
    }

    private boolean refuseOpenings(Object request, long nowMs) {
        if (!heap.limitsOpenings() || transactions.presence(request) == Presence.NOT_LED) {
            return false;
        }
        Client client = broker.client(request).asTransactional();
        Requester requester = new Requester(broker.user(request), quota.source(client), true);
        int throttleMs = heap.openInCoordinator(requester, transactions.openings(request), nowMs);
        return throttleMs > 0
                && refuse(request, client, RefusalCode.CONCURRENT_TRANSACTIONS, Cause.HEAP, throttleMs, nowMs);
    }

    private boolean refuseNewProducer(Object request, long producerId, long nowMs) {
        String user = broker.user(request);
        if (quota.isKnown(user, producerId, nowMs)) {
            return false;
        }
        Presence presence = transactions.presence(request);
        if (presence == Presence.NOT_LED) {
            return false;
        }
        if (presence == Presence.PRESENT
                || oldProducers.contains(
                        producerId, transactions.topics(request), topic -> broker.mayWrite(request, topic))) {
            // Once its client starts anew, the coordinator no longer shows that it was there.
            quota.remember(user, producerId, nowMs);
            return false;
        }
        newIds.rememberPaid(user, nowMs);
        Client client = broker.client(request).asTransactional();
        Requester requester = heap.requester(request, user, quota.source(client), true);
        NewEntries entry = heap.entryAtCoordinator();
        int throttleMs = heap.waitMs(requester, entry, nowMs);
        if (throttleMs > 0) {
            quota.countRefused(user, client, producerId, nowMs);
            return refuse(request, client, RefusalCode.CONCURRENT_TRANSACTIONS, Cause.HEAP, throttleMs, nowMs);
        }
        throttleMs = waits.charge(user, client, producerId, transactions.timeoutMs(request), 0, nowMs);
        if (throttleMs > 0) {
            return refuse(request, client, RefusalCode.CONCURRENT_TRANSACTIONS, Cause.QUOTA, throttleMs, nowMs);
        }
        heap.admit(requester, producerId, entry, nowMs);
        return false;
    }

    /** @return true */
    private boolean refuse(Object request, Client client, short errorCode, Cause cause, int throttleMs, long nowMs) {
        String user = broker.user(request);
        boolean tellClient = RefusalCode.takesThrottleTimeInTransactions(client.software(), broker.version(request));
        int waitMs = tellClient ? throttleMs : Math.min(throttleMs, MAX_UNTOLD_MS);
        Throttle throttle = held.throttle(user, client, waitMs, tellClient, nowMs);
        // Nothing may fail after the answer, or Kafka would handle the request, too.
        Account account = quota.bucket(user, client, nowMs).account();
        transactions.refuse(request, errorCode, cause.message(user, throttleMs), throttle);
        if (cause == Cause.QUOTA) {
            quota.logRefusal(account, client, nowMs);
        } else {
            waits.warnOfLoss(user, client, heap::describeGauge, nowMs);
        }
        return true;
    }

    /** Notes the end of a transaction. With KIP-890, a coordinator sees no other request of it. */
    void noteEnd(Object request, long nowMs) {
        quota.clients().use(transactions.producerId(request), nowMs);
    }

    /**
     * @return true if the abort was answered; only for a producer that may have been refused here
     */
    boolean interceptEnd(Object request, long nowMs) {
        long producerId = transactions.emptyAbort(request);
        if (producerId == BrokerAdapter.NONE
                || quota.isKnown(broker.user(request), producerId, nowMs) && !heap.limitsOpenings()) {
            return false;
        }
        transactions.confirmAbort(request);
        return true;
    }
}
