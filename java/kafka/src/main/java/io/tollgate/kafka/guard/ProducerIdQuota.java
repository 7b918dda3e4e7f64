package io.tollgate.kafka.guard;

import io.tollgate.Decision;
import io.tollgate.SourceCount;
import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Source;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.ThrottleLog;
import io.tollgate.kafka.report.TopClients;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * The quota of new producer IDs per user, as the engine counts it. The engine knows users by
 * handles, and drops a user that was idle for a window. A call that meets a stale handle is
 * repeated with a new one.
 *
 * <p>Users for whom the engine has no room would share one quota, and throttle each other. So they
 * have none until there is room.
 */
final class ProducerIdQuota {
    /** The clients that share a part of a user's quota: those at one address, or all. */
    record Sender(String user, long source) {}

    private final Tollgate engine;
    private final Users users;
    private final TopClients clients;
    private final ThrottleLog throttles;
    private final Faults faults;
    private final CurrentMode mode;
    private final boolean sharedBySource;

    ProducerIdQuota(Context context, Tollgate engine, Users users, TopClients clients, ThrottleLog throttles) {
        this.engine = engine;
        this.users = users;
        this.clients = clients;
        this.throttles = throttles;
        this.faults = context.faults();
        this.mode = context.mode();
        this.sharedBySource = context.settings().source() == Source.ADDRESS;
    }

    /** Whether the producer ID was charged or remembered within the window. Allocates nothing. */
    boolean isKnown(String user, long producerId, long nowMs) {
        // Not by ask(), whose lambda may be allocated.
        long decision = engine.touch(users.handle(user, nowMs), producerId, nowMs);
        if (Decision.isStale(decision)) {
            decision = engine.touch(users.intern(user, nowMs), producerId, nowMs);
        }
        countFault(decision);
        return !Decision.isNew(decision);
    }

    /** Makes the producer ID known without charging for it. */
    void remember(String user, long producerId, long nowMs) {
        ask(user, nowMs, handle -> engine.remember(handle, producerId, nowMs));
    }

    /**
     * Charges the user for a new producer ID. If the mode throttles nobody, an ID over the quota is
     * counted and logged, and then remembered, so that each one is counted once.
     *
     * @return 0 if the producer ID may pass; otherwise how long its client has to wait, in
     *     milliseconds
     */
    int charge(String user, Client client, long producerId, long nowMs) {
        long decision = ask(user, nowMs, handle -> {
            if (handle == Tollgate.OVERFLOW) {
                // The engine calls each ID known that it is told to remember.
                countClient(user, client, producerId, false, nowMs);
                return engine.remember(handle, producerId, nowMs);
            }
            return sharedBySource
                    ? engine.trackFrom(handle, source(client), producerId, nowMs)
                    : engine.track(handle, producerId, nowMs);
        });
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
        long waitMs = waitMs(users.handle(user, nowMs), source(client), ahead, nowMs);
        if (waitMs == Tollgate.STALE) {
            waitMs = waitMs(users.intern(user, nowMs), source(client), ahead, nowMs);
        }
        return (int) Math.max(0, Math.min(waitMs, Integer.MAX_VALUE));
    }

    private long waitMs(int handle, long source, int ahead, long nowMs) {
        if (handle == Tollgate.OVERFLOW) {
            return 0;
        }
        return sharedBySource ? engine.waitMsFrom(handle, source, ahead, nowMs) : engine.waitMs(handle, ahead, nowMs);
    }

    /** How many new producer IDs the user's busiest source could bring now, up to {@code most}. Charges nothing. */
    int atOnce(String user, int most, long nowMs) {
        int handle = users.intern(user, nowMs);
        List<SourceCount> sources = engine.sources(handle, nowMs);
        long busiest = sources == null || sources.isEmpty() ? 0 : sources.get(0).source();
        int ahead = 0;
        while (ahead < most && waitMs(handle, busiest, ahead, nowMs) == 0) {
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

    private long ask(String user, long nowMs, IntToLongFunction question) {
        long decision = question.applyAsLong(users.handle(user, nowMs));
        if (Decision.isStale(decision)) {
            decision = question.applyAsLong(users.intern(user, nowMs));
        }
        countFault(decision);
        return decision;
    }

    private void countFault(long decision) {
        if (Decision.isFault(decision)) {
            faults.add(null);
        }
    }
}
