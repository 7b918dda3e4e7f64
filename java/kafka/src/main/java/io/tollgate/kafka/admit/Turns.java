package io.tollgate.kafka.admit;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.report.Context;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells the refused producers of a user different times, each that of a token of its own. Each
 * refusal uses up one of a client's retries, and some clients have only three.
 *
 * <p>A producer is told to come one token after the last one who waits. But it does not queue
 * behind an address with far more waiters than its own, so a flood does not hold up its neighbours.
 * Nothing is reserved: whoever comes when there is a token gets it.
 *
 * <p>Bounded: {@value #USERS} users, and {@value #ADDRESSES} addresses of each. Further ones get
 * the engine's time, and are counted. A refusal takes one lock.
 */
final class Turns {
    static final int USERS = 1_000;
    static final int ADDRESSES = 128;

    /** A token that is not saved up comes later if the one before was taken late. */
    private static final double SLACK = 1.125;

    /** The waiters of one address, since it last had none. */
    private static final class Waiters {
        private long count;
        private long lastTurnMs;

        boolean areFarMoreThan(Waiters others) {
            return count > 2 * others.count + 8;
        }
    }

    private final ProducerIdQuota quota;
    private final int maxThrottleMs;

    // Guarded by this:
    private final Map<String, Map<Long, Waiters>> users = new HashMap<>();
    private long withoutTurn;

    Turns(Context context, ProducerIdQuota quota) {
        this.quota = quota;
        this.maxThrottleMs = (int) context.settings().whole(Setting.MAX_THROTTLE);
        context.beans().attribute("WaitersWithoutTurn", this::withoutTurn);
    }

    /** As {@link ProducerIdQuota#charge}. */
    int charge(String user, Client client, long producerId, long nowMs) {
        int throttleMs = quota.charge(user, client, producerId, nowMs);
        if (throttleMs == 0) {
            return 0;
        }
        int tokenMs = quota.timeToTokenMs(user, client, 0, nowMs);
        if (tokenMs >= maxThrottleMs / 2) {
            // There is no room for a second turn. The engine's time has a random part.
            return throttleMs;
        }
        int intervalMs = Math.max(0, quota.timeToTokenMs(user, client, 1, nowMs) - tokenMs);
        Bucket bucket = quota.bucket(user, client, nowMs);
        long turnMs = nextTurnMs(bucket.account().name(), bucket.source(), Math.max(1, tokenMs), intervalMs, nowMs);
        if (turnMs < 0) {
            return throttleMs;
        }
        // Those whose turn is too far away come back at different times, and ask again.
        return turnMs <= maxThrottleMs ? (int) turnMs : maxThrottleMs - spread(producerId, maxThrottleMs / 2);
    }

    /** @return the time until that turn; -1 if there is no room for the user or its address */
    private synchronized long nextTurnMs(String user, long source, int tokenMs, int intervalMs, long nowMs) {
        Map<Long, Waiters> addresses = users.getOrDefault(user, new HashMap<>());
        addresses.values().removeIf(waiters -> waiters.lastTurnMs <= nowMs);
        boolean isFull = users.size() >= USERS && !users.containsKey(user)
                || addresses.size() >= ADDRESSES && !addresses.containsKey(source);
        if (isFull) {
            withoutTurn++;
            return -1;
        }
        users.put(user, addresses);
        Waiters own = addresses.computeIfAbsent(source, any -> new Waiters());
        long turnMs = nowMs + tokenMs;
        for (Waiters waiters : addresses.values()) {
            if (waiters.count > 0 && !waiters.areFarMoreThan(own)) {
                turnMs = Math.max(turnMs, waiters.lastTurnMs + Math.round(SLACK * intervalMs));
            }
        }
        own.count++;
        own.lastTurnMs = Math.min(turnMs, nowMs + maxThrottleMs);
        return turnMs - nowMs;
    }

    /** From 0 to below the bound, and far apart for IDs that follow each other. */
    private static int spread(long producerId, int bound) {
        return (int) ((producerId * 0x9e37_79b9_7f4a_7c15L >>> 32) * bound >>> 32);
    }

    synchronized void sweep(long nowMs) {
        users.values().forEach(addresses -> addresses.values().removeIf(waiters -> waiters.lastTurnMs <= nowMs));
        users.values().removeIf(Map::isEmpty);
    }

    private synchronized long withoutTurn() {
        return withoutTurn;
    }
}
