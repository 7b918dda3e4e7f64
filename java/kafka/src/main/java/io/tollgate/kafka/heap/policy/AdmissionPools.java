package io.tollgate.kafka.heap.policy;

import static io.tollgate.kafka.heap.policy.Limits.scale;

import io.tollgate.kafka.heap.policy.Kind.Remedy;

/**
 * The rules for who may still add producer state when the heap is so full that the broker refuses
 * some clients. {@link Ledger} applies these rules.
 *
 * <p>The memory that is left for such new state is the <i>headroom</i> ({@link Limits}). This
 * broker's part of it is divided into four <i>pools</i> of equal size:
 *
 * <ul>
 *   <li>one for light users, and one for light IP addresses. A client is <i>light</i> if it has
 *       recently added little state, compared with the free bytes of its pool. It passes at once.
 *   <li>one for transactional producers, which pass at once while it lasts.
 *   <li>the <i>rate-limited pool</i> for all other clients, which is handed out at a fixed rate.
 * </ul>
 *
 * @param poolBytes the size of each pool
 */
public record AdmissionPools(Policy policy, UsageSnapshot usage, long poolBytes) {
    /**
     * The size of one pool, as a fraction of this broker's part of the headroom. The four pools
     * take 80 %. The rest is for in-flight requests, and for {@link #NEW_ADDRESS_POOL_FACTOR}.
     */
    private static final double POOL_RATIO = 1.0 / 5;

    /**
     * Returns this broker's pools. Whatever a leader admits is also copied to its followers, which
     * cannot refuse it. So a broker's part is the headroom divided by the largest replication
     * factor of the partitions that it leads.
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
     * How far those first {@link #NEW_ADDRESS_BYTES} of each address may overdraw the pool of
     * addresses: up to 150 % of its size. A leaking job changes its addresses with each deployment,
     * and so drains the pool. The overdraft still lets thousands of other applications start.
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
     * The bytes of recently admitted entries above which the broker has a flood, as a fraction of a
     * pool. A flood makes {@link Plan} evict idle entries earlier. The value is low enough that
     * this begins before the flooding client stops being light.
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
     * <p>That is normally the time until those bytes can be freed without harm, which is days for a
     * transactional ID. But while transaction state is smaller than the heap budget, the broker can
     * evict idle entries to make up for it. Then the shorter time until an entry is idle applies.
     */
    long refillMs(Kind kind) {
        long ownMs = policy.windowMs(kind);
        boolean displacesEntries = kind.remedy == Remedy.NONE
                && usage.afterFailover().transactionState() < policy.limits().budget();
        return displacesEntries ? Math.min(ownMs, policy.windowMs()) : ownMs;
    }

    /**
     * Returns the milliseconds by which an admission of these bytes from the rate-limited pool
     * delays the next one.
     *
     * @param kindCount the number of kinds of state that share that pool, in equal parts
     */
    double delayMs(Kind kind, long bytes, int kindCount) {
        return (double) refillMs(kind) * bytes * kindCount / Math.max(1, poolBytes);
    }
}
