package io.tollgate.kafka.guard;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import io.tollgate.kafka.report.ClientGroup;
import io.tollgate.kafka.report.Context;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Bounds the connections that refusals and delays hold. Kafka reads nothing from such a connection.
 * So it does not notice if the client closes it, and keeps its buffers and its file descriptor.
 *
 * <p>Three quarters of the {@link ConnectionLimits} are for full waits. No user and no address gets
 * all of those, so a flood leaves some to other clients. The last quarter is for brief waits, which
 * slow down a client that retries without a pause. Beyond that, a refusal mutes nothing.
 *
 * <p>The response is the same in each case. The order of batches does not depend on muting: see
 * {@link RefusedBatches}.
 */
final class HeldConnections {
    static final int BRIEF_MS = 250;

    /** One user may hold at most 6/7 of the full waits. */
    private static final int USER_FACTOR = 6;

    /** A user's clients at one address may hold at most 2/3 of them. */
    private static final int SENDER_FACTOR = 2;

    private record Sender(String user, InetAddress address) {}

    /** @param number tells apart those that end together */
    record Hold(Sender sender, String listener, boolean isFull, long endMs, long number) {}

    private final Lasting shortage = new Lasting();

    // Guarded by this. Each map has at most one entry for each hold.
    private final TreeSet<Hold> holds =
            new TreeSet<>(Comparator.comparingLong(Hold::endMs).thenComparingLong(Hold::number));
    private final Map<InetAddress, Integer> ofAddress = new HashMap<>();
    private final Map<String, Integer> briefOfListener = new HashMap<>();
    private final Map<String, Integer> fullOfListener = new HashMap<>();
    private final Map<String, Integer> fullOfUser = new HashMap<>();
    private final Map<Sender, Integer> fullOfSender = new HashMap<>();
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
     * Decides for how long a refusal mutes its connection.
     *
     * @param tellClient whether the response may contain the wait
     */
    Throttle throttle(String user, Client client, int waitMs, boolean tellClient, long nowMs) {
        if (waitMs == 0) {
            return Throttle.NONE;
        }
        int mutedMs = mute(user, client, waitMs, nowMs);
        if (mutedMs < waitMs && shortage.isNews(nowMs)) {
            AgentLog.warn("Tollgate shortens throttling: too many connections are refused at once, such as that of "
                    + ClientGroup.nameOf(client) + " of user " + user + ". Further ones are still refused, but muted"
                    + " only briefly, so they may use up their retries sooner. The line about the refusals names the"
                    + " cause and the fix");
        }
        return new Throttle(tellClient ? waitMs : 0, mutedMs);
    }

    private synchronized int mute(String user, Client client, int waitMs, long nowMs) {
        if (hold(user, client, nowMs + waitMs, nowMs) != null) {
            return waitMs;
        }
        int mutedMs = 0;
        if (holds.size() - full < briefPart(limits.total())
                && briefOfListener.getOrDefault(client.listener(), 0) < briefPart(limits.ofListener(client))
                && ofAddress.getOrDefault(client.address(), 0) < limits.ofAddress(client)) {
            mutedMs = Math.min(waitMs, BRIEF_MS);
            add(new Sender(user, client.address()), client.listener(), false, nowMs + mutedMs);
        }
        if (mutedMs < waitMs) {
            shortened++;
        }
        return mutedMs;
    }

    /**
     * Begins a full wait, which ends by itself.
     *
     * @return null if the limits allow none
     */
    synchronized Hold hold(String user, Client client, long endMs, long nowMs) {
        expire(nowMs);
        Sender sender = new Sender(user, client.address());
        long freeOfListener = fullPart(limits.ofListener(client)) - fullOfListener.getOrDefault(client.listener(), 0);
        long free = Math.min(fullPart(limits.total()) - full, freeOfListener);
        boolean fits = fullOfUser.getOrDefault(user, 0) < USER_FACTOR * free
                && fullOfSender.getOrDefault(sender, 0) < SENDER_FACTOR * free
                && ofAddress.getOrDefault(sender.address, 0) < fullPart(limits.ofAddress(client));
        return fits ? add(sender, client.listener(), true, endMs) : null;
    }

    /** Ends a wait early. Does nothing if it has ended. */
    synchronized void release(Hold hold) {
        if (holds.remove(hold)) {
            addToCounts(hold, -1);
        }
    }

    private static long briefPart(long limit) {
        return limit / 4;
    }

    private static long fullPart(long limit) {
        return limit - briefPart(limit);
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
        ofAddress.merge(hold.sender.address, change, HeldConnections::sumUnlessZero);
        (hold.isFull ? fullOfListener : briefOfListener).merge(hold.listener, change, HeldConnections::sumUnlessZero);
        if (hold.isFull) {
            full += change;
            fullOfUser.merge(hold.sender.user, change, HeldConnections::sumUnlessZero);
            fullOfSender.merge(hold.sender, change, HeldConnections::sumUnlessZero);
        }
    }

    private static Integer sumUnlessZero(int count, int change) {
        return count + change == 0 ? null : count + change;
    }

    /** Waits that have begun go on. */
    synchronized void setLimits(ConnectionLimits limits) {
        this.limits = limits;
    }

    synchronized ConnectionLimits limits() {
        return limits;
    }

    synchronized long count(long nowMs) {
        expire(nowMs);
        return holds.size();
    }

    synchronized long shortened() {
        return shortened;
    }
}
