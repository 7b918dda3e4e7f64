package io.tollgate.kafka.admit;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.clients.Origin;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import io.tollgate.kafka.report.Context;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Limits the number of connections that the agent holds. A connection is <i>held</i> while it is
 * muted after a refusal, or while its request is delayed. Kafka reads nothing from such a
 * connection. So Kafka does not notice if the client closes it, and keeps the connection's buffers
 * and file descriptor.
 *
 * <p>Three quarters of each limit in {@link ConnectionLimits} are for <i>full holds</i>, which last
 * as long as the client has to wait. One user gets only a part of the full holds, and its clients
 * at one address a smaller part, so a flood leaves some to other clients. The last quarter is for
 * <i>brief holds</i>, which still slow down a client that retries without a pause. If no brief hold
 * is free either, a refusal does not mute its connection.
 *
 * <p>The response is the same in each case. {@link RefusedBatches} keeps a producer's batches in
 * order, whether or not the connection is muted.
 */
final class HeldConnections {
    /** The maximum duration of a brief hold, in milliseconds. */
    static final int BRIEF_MS = 250;

    /**
     * The maximum ratio of one user's full holds to the full holds that are still free. With a
     * ratio of 6, one user can take 6/7 of all full holds.
     */
    private static final int USER_FACTOR = 6;

    /**
     * The maximum ratio of one sender's full holds to the full holds that are still free. A sender
     * is one user at one IP address. With a ratio of 2, it can take 2/3 of all full holds.
     */
    private static final int SENDER_FACTOR = 2;

    private record Sender(String user, InetAddress address) {}

    /**
     * One held connection.
     *
     * @param isFull true for a full hold, false for a brief one
     * @param endMs the time at which the hold expires, in milliseconds
     * @param number a unique sequence number, which orders holds with the same {@code endMs}
     */
    record Hold(Sender sender, String listener, boolean isFull, long endMs, long number) {}

    /** Limits the warning that no full hold is free to one log line for each shortage. */
    private final Lasting shortage = new Lasting();

    // Guarded by this. Each map has at most one entry for each hold.
    private final TreeSet<Hold> holds =
            new TreeSet<>(Comparator.comparingLong(Hold::endMs).thenComparingLong(Hold::number));
    private final Map<InetAddress, Integer> holdsByAddress = new HashMap<>();
    private final Map<String, Integer> briefByListener = new HashMap<>();
    private final Map<String, Integer> fullByListener = new HashMap<>();
    private final Map<String, Integer> fullByUser = new HashMap<>();
    private final Map<Sender, Integer> fullBySender = new HashMap<>();
    private ConnectionLimits limits;
    private int full;
    private long nextNumber;
    private long shortened;

    HeldConnections(Context context, ConnectionLimits limits) {
        this.limits = limits;
        context.beans().attribute("HeldConnections", () -> count(context.clock().getAsLong()));
        context.beans().attribute("MaxHeldConnections", () -> limits().total());
        context.beans().attribute("ShortenedThrottles", this::shortened);
    }

    /**
     * Returns the throttle for a refused request: the throttle time for its response, and how long
     * to mute its connection. The connection counts as held for as long as it is muted.
     *
     * @param waitMs how long the client should wait before it retries, in milliseconds
     * @param tellClient whether the response may carry {@code waitMs} as its throttle time
     */
    Throttle throttle(String user, Client client, int waitMs, boolean tellClient, long nowMs) {
        if (waitMs == 0) {
            return Throttle.NONE;
        }
        int mutedMs = mute(user, client, waitMs, nowMs);
        if (mutedMs < waitMs && shortage.isNews(nowMs)) {
            AgentLog.warn("Tollgate shortens throttling: too many connections are refused at once, such as that of "
                    + Origin.of(user, client) + " of user " + user + ". Further ones are still refused, but muted"
                    + " only briefly, so they may use up their retries sooner. The line about the refusals names the"
                    + " cause and the fix");
        }
        return new Throttle(tellClient ? waitMs : 0, mutedMs);
    }

    /**
     * Takes a full hold, or else a brief one, and returns its duration in milliseconds. Returns 0
     * if neither is free.
     */
    private synchronized int mute(String user, Client client, int waitMs, long nowMs) {
        if (hold(user, client, nowMs + waitMs, nowMs) != null) {
            return waitMs;
        }
        int mutedMs = 0;
        if (holds.size() - full < maxBriefHolds(limits.total())
                && briefByListener.getOrDefault(client.listener(), 0) < maxBriefHolds(limits.ofListener(client))
                && holdsByAddress.getOrDefault(client.address(), 0) < limits.ofAddress(client)) {
            mutedMs = Math.min(waitMs, BRIEF_MS);
            add(new Sender(user, client.address()), client.listener(), false, nowMs + mutedMs);
        }
        if (mutedMs < waitMs) {
            shortened++;
        }
        return mutedMs;
    }

    /**
     * Takes a full hold on the client's connection, which expires at {@code endMs}.
     *
     * @return the hold, or null if the limits allow this client no further full hold
     */
    synchronized Hold hold(String user, Client client, long endMs, long nowMs) {
        expire(nowMs);
        Sender sender = new Sender(user, client.address());
        long freeOfListener =
                maxFullHolds(limits.ofListener(client)) - fullByListener.getOrDefault(client.listener(), 0);
        long free = Math.min(maxFullHolds(limits.total()) - full, freeOfListener);
        boolean fits = fullByUser.getOrDefault(user, 0) < USER_FACTOR * free
                && fullBySender.getOrDefault(sender, 0) < SENDER_FACTOR * free
                && holdsByAddress.getOrDefault(sender.address, 0) < maxFullHolds(limits.ofAddress(client));
        return fits ? add(sender, client.listener(), true, endMs) : null;
    }

    /** Ends a hold before it expires. Does nothing if the hold has already ended. */
    synchronized void release(Hold hold) {
        if (holds.remove(hold)) {
            addToCounts(hold, -1);
        }
    }

    private static long maxBriefHolds(long limit) {
        return limit / 4;
    }

    private static long maxFullHolds(long limit) {
        return limit - maxBriefHolds(limit);
    }

    private Hold add(Sender sender, String listener, boolean isFull, long endMs) {
        Hold hold = new Hold(sender, listener, isFull, endMs, nextNumber++);
        holds.add(hold);
        addToCounts(hold, 1);
        return hold;
    }

    private void expire(long nowMs) {
        while (!holds.isEmpty() && holds.first().endMs <= nowMs) {
            release(holds.first());
        }
    }

    private void addToCounts(Hold hold, int change) {
        holdsByAddress.merge(hold.sender.address, change, HeldConnections::sumUnlessZero);
        (hold.isFull ? fullByListener : briefByListener).merge(hold.listener, change, HeldConnections::sumUnlessZero);
        if (hold.isFull) {
            full += change;
            fullByUser.merge(hold.sender.user, change, HeldConnections::sumUnlessZero);
            fullBySender.merge(hold.sender, change, HeldConnections::sumUnlessZero);
        }
    }

    private static Integer sumUnlessZero(int count, int change) {
        return count + change == 0 ? null : count + change;
    }

    /** Replaces the limits for new holds. Existing holds continue, even above the new limits. */
    synchronized void setLimits(ConnectionLimits limits) {
        this.limits = limits;
    }

    synchronized ConnectionLimits limits() {
        return limits;
    }

    /** Returns the number of connections that are held at {@code nowMs}. */
    synchronized long count(long nowMs) {
        expire(nowMs);
        return holds.size();
    }

    /**
     * Returns how many refusals have muted their connection for less than the client's wait,
     * because no full hold was free.
     */
    synchronized long shortened() {
        return shortened;
    }
}
