package io.tollgate.kafka.guard;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Refusal;
import io.tollgate.SourceCount;
import io.tollgate.Tollgate;
import io.tollgate.TollgateTotals;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Source;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.ThrottleLog;
import io.tollgate.kafka.report.TopClients;
import java.util.List;

/**
 * The quota of new producer IDs per user, as the engine counts it.
 *
 * <p>The engine refuses the users for whom it has no room. But other users have filled it, so these
 * have no quota until there is room.
 */
final class ProducerIdQuota implements AutoCloseable {
    /** The clients that share a part of a user's quota: those at one address, or all. */
    record Sender(String user, long source) {}

    /** A key that is no producer ID, to ask why a new one would be refused. */
    private static final long NO_PRODUCER = -1;

    private final Tollgate engine;
    private final Users users;
    private final UsersWithoutRoom withoutRoom;
    private final TopClients clients;
    private final ThrottleLog throttles;
    private final Faults faults;
    private final CurrentMode mode;
    private final boolean sharedBySource;

    ProducerIdQuota(Context context, Tollgate engine, Users users, TopClients clients, ThrottleLog throttles) {
        this.engine = engine;
        this.users = users;
        this.withoutRoom = new UsersWithoutRoom(context.settings());
        this.clients = clients;
        this.throttles = throttles;
        this.faults = context.faults();
        this.mode = context.mode();
        this.sharedBySource = context.settings().source() == Source.ADDRESS;
    }

    /**
     * Whether the producer ID was charged or remembered within the window. Allocates nothing for a
     * known ID of a user that the engine holds.
     */
    boolean isKnown(String user, long producerId, long nowMs) {
        Principal kept = users.kept(user);
        Principal principal = kept != null ? kept : users.principal(user, nowMs);
        long decision = engine.touch(principal, producerId, nowMs);
        countFault(decision);
        if (kept == null && Decision.isKnown(decision)) {
            users.keep(user, principal);
        }
        return !Decision.isNew(decision) || withoutRoom.isKnown(user, producerId, nowMs);
    }

    /** Makes the producer ID known without charging for it. */
    void remember(String user, long producerId, long nowMs) {
        Principal principal = users.principal(user, nowMs);
        long decision = engine.remember(principal, producerId, nowMs);
        countFault(decision);
        if (Decision.isThrottled(decision)) {
            withoutRoom.remember(user, producerId, nowMs);
        } else {
            users.keep(user, principal);
        }
    }

    /**
     * Charges the user for a new producer ID. If the mode throttles nobody, an ID over the quota is
     * counted and logged, and then remembered, so that each one is counted once.
     *
     * @return 0 if the producer ID may pass; otherwise how long its client has to wait, in
     *     milliseconds
     */
    int charge(String user, Client client, long producerId, long nowMs) {
        Principal principal = users.principal(user, nowMs);
        long decision = sharedBySource
                ? engine.trackFrom(principal, source(client), producerId, nowMs)
                : engine.track(principal, producerId, nowMs);
        countFault(decision);
        if (Decision.isThrottled(decision) && !isOverQuota(principal, source(client), producerId, nowMs)) {
            withoutRoom.remember(user, producerId, nowMs);
            countClient(user, client, producerId, false, nowMs);
            return 0;
        }
        users.keep(user, principal);
        boolean isRefused = Decision.isThrottled(decision) && mode.allows(Capability.THROTTLE);
        if (!Decision.isKnown(decision)) {
            countClient(user, client, producerId, isRefused, nowMs);
        }
        if (Decision.isThrottled(decision) && !isRefused) {
            remember(user, producerId, nowMs);
            throttles.add(user, client, nowMs);
            return 0;
        }
        return Decision.retryAfterMs(decision);
    }

    /**
     * Makes a producer ID known that found no token.
     *
     * @return false if it was known already
     */
    boolean letPass(String user, Client client, long producerId, long nowMs) {
        if (isKnown(user, producerId, nowMs)) {
            return false;
        }
        remember(user, producerId, nowMs);
        countClient(user, client, producerId, false, nowMs);
        return true;
    }

    private void countClient(String user, Client client, long producerId, boolean isRefused, long nowMs) {
        boolean isFlood = isRefused
                ? clients.addRefused(user, producerId, client, nowMs)
                : clients.add(user, producerId, client, nowMs);
        if (isFlood) {
            throttles.addFlood(user, nowMs);
        }
    }

    /**
     * Charges nothing.
     *
     * @param ahead requests of the same user and source that get a token first
     * @return 0 if there is a token for the client; otherwise how long until there is, in
     *     milliseconds
     */
    int timeToTokenMs(String user, Client client, int ahead, long nowMs) {
        return (int) Math.min(waitMs(users.principal(user, nowMs), source(client), ahead, nowMs), Integer.MAX_VALUE);
    }

    private long waitMs(Principal principal, long source, int ahead, long nowMs) {
        long waitMs = sharedBySource
                ? engine.waitMsFrom(principal, source, ahead, nowMs)
                : engine.waitMs(principal, ahead, nowMs);
        return waitMs > 0 && refusal(principal, source, NO_PRODUCER, nowMs) == Refusal.OVERFLOW ? 0 : waitMs;
    }

    /** How many new producer IDs the user's busiest source could bring now, up to {@code most}. Charges nothing. */
    int atOnce(String user, int most, long nowMs) {
        Principal principal = users.principal(user, nowMs);
        List<SourceCount> sources = engine.sources(principal, nowMs);
        long busiest = sources.isEmpty() ? 0 : sources.get(0).source();
        int ahead = 0;
        while (ahead < most && waitMs(principal, busiest, ahead, nowMs) == 0) {
            ahead++;
        }
        return ahead;
    }

    Sender sender(String user, Client client) {
        return new Sender(user, source(client));
    }

    /** The number of the client's source: its address, or 0 if all clients of a user are alike. */
    long source(Client client) {
        return sharedBySource ? Source.of(client.address()) : 0;
    }

    /** Returns whether the engine has refused a producer ID for its quota, and not for room. */
    private boolean isOverQuota(Principal principal, long source, long producerId, long nowMs) {
        Refusal refusal = refusal(principal, source, producerId, nowMs);
        // Without a reason, a token or a place has come since. Only the quota counts its refusals.
        return refusal == Refusal.QUOTA
                || refusal == Refusal.NONE && engine.stats(principal, nowMs).throttled() > 0;
    }

    private Refusal refusal(Principal principal, long source, long producerId, long nowMs) {
        return sharedBySource
                ? engine.refusal(principal, source, producerId, nowMs)
                : engine.refusal(principal, producerId, nowMs);
    }

    /** Returns the counts of all users, including those without room. */
    TollgateTotals totals(long nowMs) {
        return withoutRoom.addTo(engine.totals(nowMs), nowMs);
    }

    /** Drops the idle users, and frees the memory of expired producer IDs. */
    void sweep(long nowMs) {
        engine.sweep(nowMs);
        users.sweep();
        withoutRoom.sweep(nowMs);
    }

    @Override
    public void close() {
        withoutRoom.close();
    }

    private void countFault(long decision) {
        if (Decision.isFault(decision)) {
            faults.add(null);
        }
    }
}
