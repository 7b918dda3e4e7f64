package io.tollgate.kafka.heap.policy;

import static io.tollgate.kafka.heap.policy.Limits.scale;

import io.tollgate.kafka.heap.policy.Kind.Remedy;

/**
 * The rules for who may still add producer state when the heap is so full that the broker refuses
 * some clients. {@link Ledger} applies these rules.
 *
 * <p>While it refuses, the broker still has some memory for new state: the <i>headroom</i>. It
 * keeps a part of that for replicating other leaders. The rest is divided into four <i>pools</i> of
 * equal size:
 *
 * <ul>
 *   <li>one for light users, and one for light IP addresses. A user or an address is <i>light</i>
 *       if it has recently added little state. Its requests pass at once.
 *   <li>one for transactional producers, which pass at once while it lasts.
 *   <li>the <i>rate-limited pool</i> for all other clients, which is handed out at a fixed rate.
 * </ul>
 *
 * @param poolBytes the size of each pool
 */
public record AdmissionPools(Policy policy, UsageSnapshot usage, long poolBytes) {
    /**
     * The size of one pool, as a fraction of the headroom for this broker's own clients. The four
     * pools take 80 %. The rest is for in-flight requests, and for {@link
     * #NEW_ADDRESS_POOL_FACTOR}.
     */
    private static final double POOL_RATIO = 1.0 / 5;

    /**
     * Returns this broker's pools. Whatever a leader admits is also copied to its followers, which
     * cannot refuse it. So a broker's own clients get the headroom divided by the largest
     * replication factor of the partitions that it leads.
     */
    static AdmissionPools of(Policy policy, Limits limits, UsageSnapshot usage) {
        return new AdmissionPools(policy, usage, scale(POOL_RATIO, limits.headroom()) / usage.maxReplicas());
    }

    /**
     * The maximum that a light client may have added recently, as a fraction of its pool's free
     * bytes. The fuller the pool, the fewer clients count as light, so the pool never runs empty.
     */
    private static final double LIGHT_CLIENT_RATIO = 1.0 / 6;

    /**
     * Whether a user is light.
     *
     * @param recentBytes what the user has recently added, including its current request
     * @param spentBytes what the pool of light users has handed out
     */
    boolean isLightUser(long recentBytes, long spentBytes) {
        return recentBytes <= LIGHT_CLIENT_RATIO * (poolBytes - spentBytes);
    }

    /**
     * The bytes that an IP address can add even when the pool of addresses is drained. That is
     * enough for an application to start: about 18 transactional IDs, or 500 packed entries.
     */
    private static final long NEW_ADDRESS_BYTES = 8_000;
    /**
     * The factor by which new IP addresses may overdraw the pool of addresses. A leaking job
     * changes its addresses with each deployment, and so drains that pool. With the overdraft,
     * thousands of other applications can still start.
     */
    private static final double NEW_ADDRESS_POOL_FACTOR = 1.5;

    /**
     * Whether an IP address is light.
     *
     * @param recentBytes what the address has recently added, including its current request
     * @param spentBytes what the pool of light addresses has handed out
     */
    boolean isLightAddress(long recentBytes, long spentBytes) {
        double factor = recentBytes <= NEW_ADDRESS_BYTES ? NEW_ADDRESS_POOL_FACTOR : 1;
        return recentBytes <= LIGHT_CLIENT_RATIO * (factor * poolBytes - spentBytes);
    }

    /**
     * The threshold for a flood of entries, as a fraction of a pool. During a flood, {@link Plan}
     * evicts idle entries earlier. The value is low enough that this begins while the flooding
     * client is still light.
     */
    private static final double FLOOD_RATIO = LIGHT_CLIENT_RATIO / 2;

    /**
     * Whether the non-transactional entries that this broker has recently admitted, from all
     * clients together, exceed a twelfth of a pool.
     */
    boolean hasFlood() {
        return usage.admittedEntryBytes() > scale(FLOOD_RATIO, poolBytes);
    }

    /**
     * Returns the milliseconds after which a pool gets back the bytes that it has handed out for
     * this kind of state.
     *
     * <p>That is normally the lifetime of such state: the time until an entry is idle, or until
     * Kafka ends a transaction or a transactional ID.
     *
     * <p>A transactional ID lives for days, so a pool would refill too slowly after handing those
     * out. Until open transactions and IDs fill the heap budget, they therefore get the entries'
     * shorter time. Evicting idle entries can make up for their memory.
     */
    long refillMs(Kind kind) {
        long ownMs = policy.windowMs(kind);
        boolean displacesEntries = kind.remedy == Remedy.NONE
                && usage.afterFailover().transactionState() < policy.limits().budget();
        return displacesEntries ? Math.min(ownMs, policy.windowMs()) : ownMs;
    }

    /**
     * Returns how many milliseconds the rate-limited pool needs to hand out these bytes. The next
     * client must wait that long.
     *
     * @param kindCount the number of kinds of state that share that pool, in equal parts
     */
    double delayMs(Kind kind, long bytes, int kindCount) {
        return (double) refillMs(kind) * bytes * kindCount / Math.max(1, poolBytes);
    }
}
