package io.tollgate.kafka.admit;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateStats;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Account;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.Member;
import io.tollgate.kafka.report.TopClients;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The buckets of the quotas for client IDs. They only hold tokens. A producer that has paid is
 * known to its user, so it pays no more if its client takes another ID, or if a quota changes.
 *
 * <p>A name with a wildcard can match more than the application that it was meant for. So a bucket
 * is shared between applications, as a user's is between addresses: the heaviest waits first.
 *
 * <p>Bounded: a bucket belongs to a quota and a user, and never to an ID that a client has chosen.
 * {@value #MAX_BUCKETS} can be in use, in an engine of 8 MiB. Further clients use their user's.
 */
final class ClientBuckets implements AutoCloseable {
    static final int MAX_BUCKETS = 1_000;

    /** The memory limit of the buckets' engine. It is small, because they only hold tokens. */
    private static final long MEMORY_BYTES = 8 << 20;

    private static final double HOUR_MS = 3_600_000;

    /** A bucket that the engine has, with its quota per hour and the time of its last use. */
    private record InUse(Principal principal, double perHour, long usedMs) {}

    private final Context context;
    private final LiveQuotas quotas;
    private final TopClients clients;
    private final Tollgate engine;
    private final Lasting noRoom = new Lasting();

    // Guarded by this:
    private final Map<Account, InUse> buckets = new HashMap<>();

    ClientBuckets(Context context, LiveQuotas quotas, TopClients clients) {
        this.context = context;
        this.quotas = quotas;
        this.clients = clients;
        this.engine = Tollgate.create(context.settings()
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
        Principal principal = account.isOfUser() ? null : use(account, nowMs);
        if (principal == null) {
            return null;
        }
        // With the quota's name, no source of this bucket equals one of the user's other buckets.
        String application =
                account.clientId() + " " + Member.of(client).group().idPattern();
        return new Bucket(account, engine, principal, true, address ^ engine.keyOf(application));
    }

    private synchronized Principal use(Account account, long nowMs) {
        InUse bucket = update(account, nowMs, nowMs);
        return bucket == null ? null : bucket.principal;
    }

    /** Gives an account's bucket the quota in force. Returns null if there is none, or no room. */
    private InUse update(Account account, long usedMs, long nowMs) {
        double perHour = quotas.of(account).perHour();
        InUse before = buckets.get(account);
        if (Double.isNaN(perHour) || (before == null || before.perHour != perHour) && !apply(account, perHour, nowMs)) {
            return null;
        }
        InUse next = new InUse(before == null ? add(account, nowMs) : before.principal, perHour, usedMs);
        buckets.put(account, next);
        return next;
    }

    private boolean apply(Account account, double perHour, long nowMs) {
        try {
            if (buckets.size() < MAX_BUCKETS || buckets.containsKey(account)) {
                engine.setQuota(account.name(), perHour, context.settings().burst(), nowMs);
                return true;
            }
        } catch (IllegalStateException full) {
            // The warning follows.
        }
        if (noRoom.isNews(nowMs)) {
            AgentLog.warn("Tollgate cannot apply " + LiveQuotas.KEY + " of " + account + ": too many quotas of client"
                    + " IDs are in use. The user's quota applies, also to further ones. Remove some of those quotas");
        }
        return false;
    }

    private Principal add(Account account, long nowMs) {
        Principal principal = engine.intern(account.name(), nowMs);
        context.beans()
                .add(
                        account.name(),
                        () -> engine.stats(principal, context.clock().getAsLong()),
                        () -> 0,
                        () -> clients.describe(account.name(), context.clock().getAsLong()));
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
                engine.clearQuota(account.name(), nowMs);
            }
        }
        engine.sweep(nowMs);
    }

    /** Returns the sums of all buckets, also of those that are gone. */
    TollgateStats totals(long nowMs) {
        return engine.totals(nowMs).stats();
    }

    @Override
    public void close() {
        engine.close();
    }
}
