package io.tollgate.kafka.admit;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateStats;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.clients.Origin;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import io.tollgate.kafka.report.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The buckets of the quotas for client IDs. They only hold tokens. A producer that has paid is
 * known to its user, so it pays no more if its client takes another ID, or if a quota changes.
 *
 * <p>A name with a wildcard can match more than the application that it was meant for. So a bucket
 * is shared between applications, as a user's is between addresses: the heaviest waits first.
 *
 * <p>Bounded: a bucket belongs to a quota and a user, and never to an ID that a client has chosen.
 * A quota of the default user gives each user a bucket. {@value #MAX_BUCKETS} of those can be in
 * use, and further clients pay from their user's. Each other quota has one bucket, and always has
 * room: only an operator can add those, and each {@value #MAX_BUCKETS} get another engine.
 */
final class ClientBuckets implements AutoCloseable {
    static final int MAX_BUCKETS = 1_000;

    /** The memory limit of each engine. It is small, because buckets only hold tokens. */
    private static final long MEMORY_BYTES = 8 << 20;

    private static final double HOUR_MS = 3_600_000;

    /** A bucket that an engine has, with its quota per hour and the time of its last use. */
    private record InUse(Tollgate engine, Principal principal, double perHour, long usedMs) {}

    private final Context context;
    private final LiveQuotas quotas;
    private final NewProducers clients;
    private final Tollgate ofDefaultUser;
    private final Lasting noRoom = new Lasting();

    // Guarded by this:
    private final Map<Account, InUse> buckets = new HashMap<>();
    private final List<Tollgate> ofNamedUsers = new ArrayList<>();

    ClientBuckets(Context context, LiveQuotas quotas, NewProducers clients) {
        this.context = context;
        this.quotas = quotas;
        this.clients = clients;
        this.ofDefaultUser = newEngine();
    }

    private Tollgate newEngine() {
        return Tollgate.create(context.settings()
                .engineConfig()
                .maxPrincipals(MAX_BUCKETS)
                .maxMemoryBytes(MEMORY_BYTES)
                .build());
    }

    /**
     * Returns the bucket of a client's own quota, or null if the client pays from its user's.
     *
     * @param address the number of the client's address
     */
    Bucket find(String user, Client client, long address, long nowMs) {
        Account account = quotas.accountOf(user, client.id());
        InUse bucket = account.isOfUser() ? null : use(account, nowMs);
        if (bucket == null) {
            return null;
        }
        // With the quota's name, no source of this bucket equals one of the user's other buckets.
        String application = account.clientId() + " " + Origin.shapeOf(client);
        return new Bucket(account, bucket.engine, bucket.principal, true, address ^ bucket.engine.keyOf(application));
    }

    private synchronized InUse use(Account account, long nowMs) {
        return update(account, nowMs, nowMs);
    }

    /** Gives an account's bucket the quota in force. Returns null if there is none, or no room. */
    private InUse update(Account account, long usedMs, long nowMs) {
        double perHour = quotas.of(account).perHour();
        if (Double.isNaN(perHour)) {
            return null;
        }
        InUse before = buckets.get(account);
        Tollgate engine = before == null ? place(account, perHour, nowMs) : before.engine;
        if (engine == null || before != null && before.perHour != perHour && !apply(engine, account, perHour, nowMs)) {
            return null;
        }
        InUse next =
                new InUse(engine, before == null ? add(engine, account, nowMs) : before.principal, perHour, usedMs);
        buckets.put(account, next);
        return next;
    }

    /** Gives a new bucket to an engine, and returns that engine. Returns null if none has room. */
    private Tollgate place(Account account, double perHour, long nowMs) {
        if (quotas.isOfDefaultUser(account)) {
            if (apply(ofDefaultUser, account, perHour, nowMs)) {
                return ofDefaultUser;
            }
            warnOfNoRoom(account, nowMs);
            return null;
        }
        for (Tollgate engine : ofNamedUsers) {
            if (apply(engine, account, perHour, nowMs)) {
                return engine;
            }
        }
        Tollgate further = newEngine();
        if (!apply(further, account, perHour, nowMs)) {
            further.close();
            throw new IllegalStateException("an empty engine has no room for " + account);
        }
        ofNamedUsers.add(further);
        return further;
    }

    private boolean apply(Tollgate engine, Account account, double perHour, long nowMs) {
        try {
            engine.setQuota(account.name(), perHour, context.settings().burst(), nowMs);
            return true;
        } catch (IllegalStateException full) {
            return false;
        }
    }

    private void warnOfNoRoom(Account account, long nowMs) {
        if (noRoom.isNews(nowMs)) {
            AgentLog.warn(
                    "Tollgate cannot apply " + LiveQuotas.KEY + " of " + account + ": too many users have a client"
                            + " under a quota of the default user. The user's quota applies,"
                            + " also to further ones. Name the"
                            + " user in each quota that must hold");
        }
    }

    private Principal add(Tollgate engine, Account account, long nowMs) {
        Principal principal = engine.intern(account.name(), nowMs);
        context.beans()
                .add(
                        account.name(),
                        () -> engine.stats(principal, context.clock().getAsLong()),
                        () -> 0,
                        () -> clients.describe(account, context.clock().getAsLong()));
        return principal;
    }

    /** Removes the buckets whose quota is gone, and idle ones that are full again. */
    synchronized void sweep(long nowMs) {
        Settings settings = context.settings();
        for (Account account : List.copyOf(buckets.keySet())) {
            InUse bucket = buckets.get(account);
            boolean isFull = nowMs - bucket.usedMs > Math.max(settings.windowMs(), HOUR_MS / bucket.perHour);
            if (isFull || update(account, bucket.usedMs, nowMs) == null) {
                buckets.remove(account);
                context.beans().remove(account.name());
                bucket.engine.clearQuota(account.name(), nowMs);
            }
        }
        engines().forEach(engine -> engine.sweep(nowMs));
    }

    /** Returns the sums of each engine's buckets, also of those that are gone. */
    synchronized List<TollgateStats> totals(long nowMs) {
        return engines().map(engine -> engine.totals(nowMs).stats()).toList();
    }

    private Stream<Tollgate> engines() {
        return Stream.concat(Stream.of(ofDefaultUser), ofNamedUsers.stream());
    }

    @Override
    public synchronized void close() {
        engines().forEach(Tollgate::close);
    }
}
