package io.tollgate.kafka.admit;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.SourceCount;
import io.tollgate.Tollgate;
import io.tollgate.TollgateStats;
import io.tollgate.TollgateTotals;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Source;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.LeakLog;
import io.tollgate.kafka.report.ThrottleLog;
import java.util.List;

/**
 * The quota of new producer IDs, as the engine counts it. Each user knows its producer IDs. A new
 * one takes a token from the user's {@link Bucket}, or from one of the {@link ClientBuckets}.
 *
 * <p>The engine refuses the users for whom it has no room. But other users have filled it, so these
 * have no quota until there is room.
 */
final class ProducerIdQuota implements AutoCloseable {
    /** The clients that share a part of a quota, such as those of a user at one address. */
    record Sender(String user, long source) {}

    private final Tollgate engine;
    private final Users users;
    private final UsersWithoutRoom withoutRoom;
    private final ClientBuckets clientBuckets;
    private final NewProducers clients;
    private final LeakLog leaks;
    private final ThrottleLog throttles;
    private final Faults faults;
    private final CurrentMode mode;
    private final boolean sharedBySource;

    ProducerIdQuota(
            Context context,
            Tollgate engine,
            LiveQuotas quotas,
            Users users,
            NewProducers clients,
            LeakLog leaks,
            ThrottleLog throttles) {
        this.engine = engine;
        this.users = users;
        this.withoutRoom = new UsersWithoutRoom(context.settings());
        this.clientBuckets = new ClientBuckets(context, quotas, clients);
        this.clients = clients;
        this.leaks = leaks;
        this.throttles = throttles;
        this.faults = context.faults();
        this.mode = context.mode();
        this.sharedBySource = context.settings().source() == Source.ADDRESS;
    }

    /**
     * Whether the producer ID was charged or remembered within the window. The question counts as
     * a use of the producer. Allocates nothing for a known ID of a user that the engine holds.
     */
    boolean isKnown(String user, long producerId, long nowMs) {
        clients.use(producerId, nowMs);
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
     * Charges a client's account for a new producer ID. If the mode throttles nobody, an ID over
     * the quota is counted and logged, and then remembered, so that each one is counted once.
     *
     * @return 0 if the producer ID may pass; otherwise how long its client has to wait, in
     *     milliseconds
     */
    int charge(String user, Client client, long producerId, long nowMs) {
        Bucket bucket = bucket(user, client, nowMs);
        Account account = bucket.account();
        long decision = bucket.track(producerId, nowMs);
        countFault(decision);
        if (Decision.isThrottled(decision) && !bucket.isOverQuota(producerId, nowMs)) {
            withoutRoom.remember(user, producerId, nowMs);
            countClient(account, user, client, producerId, false, nowMs);
            return 0;
        }
        if (account.isOfUser()) {
            users.keep(user, bucket.principal());
        } else if (!Decision.isThrottled(decision)) {
            remember(user, producerId, nowMs);
        }
        boolean isRefused = Decision.isThrottled(decision) && mode.allows(Capability.THROTTLE);
        if (!Decision.isKnown(decision)) {
            countClient(account, user, client, producerId, isRefused, nowMs);
        }
        if (Decision.isThrottled(decision) && !isRefused) {
            remember(user, producerId, nowMs);
            throttles.add(account, client, nowMs);
            return 0;
        }
        return Decision.retryAfterMs(decision);
    }

    /** Returns the bucket from which a client pays. */
    Bucket bucket(String user, Client client, long nowMs) {
        Bucket own = clientBuckets.find(user, client, source(client), nowMs);
        return own != null ? own : bucketOfUser(user, source(client), nowMs);
    }

    private Bucket bucketOfUser(String user, long source, long nowMs) {
        return new Bucket(Account.ofUser(user), engine, users.principal(user, nowMs), sharedBySource, source);
    }

    /** Logs that a request was refused for its quota. It is answered, so this throws nothing. */
    void logRefusal(Account account, Client client, long nowMs) {
        throttles.add(account, client, nowMs);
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
        countClient(bucket(user, client, nowMs).account(), user, client, producerId, false, nowMs);
        return true;
    }

    /** Counts a new producer that was refused for the heap, and so never came to its quota. */
    void countRefused(String user, Client client, long producerId, long nowMs) {
        countClient(bucket(user, client, nowMs).account(), user, client, producerId, true, nowMs);
    }

    private void countClient(
            Account account, String user, Client client, long producerId, boolean isRefused, long nowMs) {
        if (clients.add(account, user, client, producerId, isRefused, nowMs)) {
            leaks.update(nowMs);
        }
    }

    NewProducers clients() {
        return clients;
    }

    /**
     * Charges nothing.
     *
     * @param ahead requests of the same user and source that get a token first
     * @return 0 if there is a token for the client; otherwise how long until there is, in
     *     milliseconds
     */
    int timeToTokenMs(String user, Client client, int ahead, long nowMs) {
        return (int) Math.min(bucket(user, client, nowMs).waitMs(ahead, nowMs), Integer.MAX_VALUE);
    }

    /** How many new producer IDs the user's busiest source could bring now, up to {@code most}. Charges nothing. */
    int atOnce(String user, int most, long nowMs) {
        List<SourceCount> sources = engine.sources(users.principal(user, nowMs), nowMs);
        Bucket busiest =
                bucketOfUser(user, sources.isEmpty() ? 0 : sources.get(0).source(), nowMs);
        int ahead = 0;
        while (ahead < most && busiest.waitMs(ahead, nowMs) == 0) {
            ahead++;
        }
        return ahead;
    }

    Sender sender(String user, Client client, long nowMs) {
        return new Sender(user, bucket(user, client, nowMs).source());
    }

    /** The number of the client's source: its address, or 0 if all clients of a user are alike. */
    long source(Client client) {
        return sharedBySource ? Source.of(client.address()) : 0;
    }

    /** Returns the counts of all users, including those without room, and of all client IDs. */
    TollgateTotals totals(long nowMs) {
        TollgateTotals totals = engine.totals(nowMs);
        TollgateStats main = totals.stats();
        TollgateStats remembered = withoutRoom.totals(nowMs);
        List<TollgateStats> charged = clientBuckets.totals(nowMs);
        TollgateStats sum = new TollgateStats(
                main.known() + remembered.known(),
                main.admitted()
                        + charged.stream().mapToLong(TollgateStats::admitted).sum(),
                main.throttled()
                        + charged.stream().mapToLong(TollgateStats::throttled).sum(),
                main.reRecorded() + remembered.reRecorded(),
                main.ghostHits(),
                main.livePids() + remembered.livePids(),
                main.layers(),
                main.bytes(),
                main.fill(),
                main.falsePositiveRate(),
                main.ratePerHour()
                        + charged.stream()
                                .mapToDouble(TollgateStats::ratePerHour)
                                .sum(),
                main.tokens(),
                main.quotaPerHour());
        return new TollgateTotals(
                sum,
                totals.principals(),
                totals.overflowInterns(),
                totals.evictedLayers(),
                totals.memoryBytes(),
                totals.timeJumps());
    }

    /** Lets JMX follow the changes of quotas for client IDs, also if those clients are silent. */
    void sweepClients(long nowMs) {
        clientBuckets.sweep(nowMs);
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
        clientBuckets.close();
    }

    private void countFault(long decision) {
        if (Decision.isFault(decision)) {
            faults.add(null);
        }
    }
}
