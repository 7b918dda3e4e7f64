package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.heap.HeapGuard;
import io.tollgate.kafka.admit.heap.NewEntries;
import io.tollgate.kafka.admit.heap.Requester;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.TransactionAdapter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Charges a new transactional ID as the one new producer ID that it stands for.
 *
 * <p>That producer ID does not exist before Kafka has handled the request, and then it is too late
 * to refuse. So the charge is for a hash of the name, and the producer ID is remembered for free
 * afterwards. A client that has to ask again for the same name pays once.
 *
 * <p>Bounded: one entry for each request thread, while it handles such a request.
 */
final class NewTransactionalIds {
    private record Paid(String user, Client client, String transactionalId, long key) {}

    private final TransactionAdapter transactions;
    private final ProducerIdQuota quota;
    private final TransactionalWaits waits;
    private final HeapGuard heap;
    private final Map<Thread, Paid> underWay = new ConcurrentHashMap<>();

    NewTransactionalIds(
            TransactionAdapter transactions, ProducerIdQuota quota, TransactionalWaits waits, HeapGuard heap) {
        this.transactions = transactions;
        this.quota = quota;
        this.waits = waits;
        this.heap = heap;
    }

    /** As {@link TransactionalWaits#charge}. After 0, this thread must call {@link #handled}. */
    int charge(String user, Client client, String transactionalId, int timeoutMs, int leastMs, long nowMs) {
        long key = key(transactionalId);
        int throttleMs = waits.charge(user, client, key, timeoutMs, leastMs, nowMs);
        if (throttleMs == 0) {
            underWay.put(Thread.currentThread(), new Paid(user, client, transactionalId, key));
        }
        return throttleMs;
    }

    /** Kafka has handled this thread's request for a producer ID, with or without success. */
    void handled(long nowMs) {
        Paid paid = underWay.get(Thread.currentThread());
        if (paid != null) {
            try {
                remember(paid, nowMs);
            } finally {
                underWay.remove(Thread.currentThread());
            }
        }
    }

    /**
     * Call this before a producer ID is charged. Kafka may answer before {@link #handled} runs, so a
     * quick client would pay a second time.
     */
    void rememberPaid(String user, long nowMs) {
        for (Paid paid : underWay.values()) {
            if (paid.user.equals(user)) {
                remember(paid, nowMs);
            }
        }
    }

    private void remember(Paid paid, long nowMs) {
        long producerId = transactions.producerIdOf(paid.transactionalId);
        if (producerId != BrokerAdapter.NONE) {
            quota.remember(paid.user, producerId, nowMs);
            quota.clients().identify(paid.key, producerId);
            heap.admit(new Requester(paid.user, quota.source(paid.client), true), producerId, NewEntries.NONE, nowMs);
        }
    }

    /** Negative, so it is no producer ID. With a weak hash, a client could get many names for one charge. */
    static long key(String transactionalId) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(transactionalId.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(hash).getLong() | Long.MIN_VALUE;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has SHA-256", e);
        }
    }
}
