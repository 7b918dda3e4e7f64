package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.ProducerIdQuota.Sender;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.Origin;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The quota for transactional producers. It makes them wait only for a small share of their
 * transaction timeout, and then lets them pass.
 *
 * <p>Why: an application may have one transaction open while another of its producers waits.
 * Flink's exactly-once sink does so at each checkpoint. If Kafka aborts the open transaction for
 * its timeout, records are lost that Flink took for written. That transaction may have another
 * coordinator, so no broker can tell whether there is one.
 *
 * <p>Bounded: {@value #MAX_WAITING} producers wait, {@value #MAX_OF_SENDER} of them of one user and
 * address. Further ones pass at once, and are counted like those that have waited.
 */
final class TransactionalWaits {
    /** Only a coordinator knows a producer's timeout. This is the shortest default, of Streams. */
    static final int UNKNOWN_TIMEOUT_MS = 10_000;

    /**
     * The most producers whose waits are tracked, which bounds their heap. A further one passes at
     * once, because nothing would end its wait before its transaction times out.
     */
    static final int MAX_WAITING = 16_384;

    /**
     * The most waiting producers of one user and address, so that one leak cannot take all places
     * and let every other client pass.
     */
    static final int MAX_OF_SENDER = 1_024;

    /**
     * One transaction may have to outlast six waits. A producer waits up to three times: for its
     * ID, at its coordinator, and at a leader. Flink's subtasks wait for each other twice.
     */
    private static final int SHARE_DIVISOR = 16;
    /** Half of the time after which {@code initTransactions()} gives up by default. */
    private static final int LONGEST_MS = 30_000;
    /** For how long after the end of its wait a producer is expected back. */
    private static final long RETURN_MS = 60_000;

    private static final long BETWEEN_LINES_MS = 3_600_000;

    private final ProducerIdQuota quota;
    private final CurrentMode mode;
    private final AtomicLong passed = new AtomicLong();
    private final AtomicLong nextPassLineMs = new AtomicLong(Long.MIN_VALUE);
    private final AtomicLong nextLossLineMs = new AtomicLong(Long.MIN_VALUE);

    // Guarded by this:
    /** When the wait of each key ends. */
    private final Map<Sender, Map<Long, Long>> endsMs = new HashMap<>();

    private int waiting;

    TransactionalWaits(Context context, ProducerIdQuota quota) {
        this.quota = quota;
        this.mode = context.mode();
        context.beans().attribute("UnchargedTransactionalIds", passed::get);
    }

    /** The longest wait of a producer with this transaction timeout. */
    static int longestMs(int timeoutMs) {
        return Math.max(0, Math.min(timeoutMs / SHARE_DIVISOR, LONGEST_MS));
    }

    /**
     * As {@link ProducerIdQuota#charge}, but the times that one key gets end with its longest wait.
     *
     * @param key a producer ID, or the negative key of a new transactional ID
     * @param leastMs of a single refusal, unless the wait ends sooner
     */
    int charge(String user, Client client, long key, int timeoutMs, int leastMs, long nowMs) {
        Sender sender = quota.sender(user, client, nowMs);
        long leftMs = longestMs(timeoutMs);
        if (mode.allows(Capability.THROTTLE) && quota.timeToTokenMs(user, client, 0, nowMs) > 0) {
            leftMs = endMs(sender, key, nowMs + leftMs, nowMs) - nowMs;
            if (leftMs <= 0) {
                end(sender, key);
                letPass(user, client, key, timeoutMs, nowMs);
                return 0;
            }
        }
        int throttleMs = quota.charge(user, client, key, nowMs);
        if (throttleMs == 0) {
            end(sender, key);
            return 0;
        }
        // The wait has not begun if another thread has just taken the last token.
        return (int) Math.max(1, Math.min(Math.max(throttleMs, leastMs), leftMs));
    }

    /** Begins a wait, unless the key has one. Without room for it, it ends now. */
    private synchronized long endMs(Sender sender, long key, long ifNewMs, long nowMs) {
        Map<Long, Long> ofSender = endsMs.getOrDefault(sender, Map.of());
        Long known = ofSender.get(key);
        if (known != null) {
            return known;
        }
        if (waiting >= MAX_WAITING || ofSender.size() >= MAX_OF_SENDER) {
            return nowMs;
        }
        endsMs.computeIfAbsent(sender, any -> new HashMap<>()).put(key, ifNewMs);
        waiting++;
        return ifNewMs;
    }

    private synchronized void end(Sender sender, long key) {
        Map<Long, Long> ofSender = endsMs.get(sender);
        if (ofSender != null && ofSender.remove(key) != null) {
            waiting--;
            endsMs.remove(sender, Map.of());
        }
    }

    private void letPass(String user, Client client, long key, int timeoutMs, long nowMs) {
        if (!quota.letPass(user, client, key, nowMs)) {
            return;
        }
        passed.incrementAndGet();
        if (isDue(nextPassLineMs, nowMs)) {
            AgentLog.warn((key < 0 ? "Tollgate lets a new transactional ID pass" : "Tollgate lets a transaction pass")
                    + " over the quota of " + quota.bucket(user, client, nowMs).account() + ": "
                    + Origin.of(user, client) + " waits for at most "
                    + longestMs(timeoutMs) + " ms, so that no open transaction of it times out. Let the client use"
                    + " its transactional IDs again. For an hour, further ones are only counted"
                    + " (JMX kafka.server:type=ProducerIds, attribute UnchargedTransactionalIds)");
        }
    }

    /** The heap's budget has refused a transactional producer. That wait has no limit. */
    void warnOfLoss(String user, Client client, Supplier<String> gauge, long nowMs) {
        if (isDue(nextLossLineMs, nowMs)) {
            AgentLog.warn("Tollgate refuses transactional producers of user " + user + " to save the heap: "
                    + gauge.get() + ". If " + Origin.of(user, client)
                    + " has another transaction open, Kafka may abort it"
                    + " for its timeout. Flink's exactly-once sink then loses records. Stop the client that adds"
                    + " most, or give the broker more heap");
        }
    }

    private static boolean isDue(AtomicLong nextLineMs, long nowMs) {
        long dueMs = nextLineMs.get();
        return dueMs <= nowMs && nextLineMs.compareAndSet(dueMs, nowMs + BETWEEN_LINES_MS);
    }

    /** Removes the producers that have not come back. */
    synchronized void sweep(long nowMs) {
        endsMs.values().forEach(ofSender -> ofSender.values().removeIf(endMs -> endMs + RETURN_MS <= nowMs));
        endsMs.values().removeIf(Map::isEmpty);
        waiting = endsMs.values().stream().mapToInt(Map::size).sum();
    }
}
