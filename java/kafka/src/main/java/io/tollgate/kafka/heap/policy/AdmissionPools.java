package io.tollgate.kafka.heap.policy;

import static io.tollgate.kafka.heap.policy.Limits.scale;

import io.tollgate.kafka.heap.policy.Kind.Remedy;

/**
 * The size and the rules of the pools from which a broker admits new state while it refuses. {@link
 * Ledger} applies these rules, and counts what each pool has spent.
 *
 * <p>The <i>headroom</i> is the memory between the refusal threshold and the last resort. It is
 * divided into four <i>pools</i>: for light users, light IP addresses, transactional producers, and
 * all others. A client is <i>light</i> if it has recently added little state, compared with the
 * free bytes of its pool. Light clients pass at once. The fourth pool is handed out at a fixed
 * rate.
 *
 * @param poolBytes the size of each pool
 */
public record AdmissionPools(Policy policy, UsageSnapshot usage, long poolBytes) {
    /**
     * The size of one pool, as a fraction of this broker's part of the headroom. The four pools
     * take 80 %, an extra for new addresses takes 10 %, and 10 % is left for in-flight requests.
     */
    private static final double POOL_RATIO = 1.0 / 5;

    /**
     * Returns the pools for the headroom of these limits. As a follower, a broker must accept
     * whatever other leaders admit. So each leader divides the headroom by the largest replica
     * count of its partitions.
     */
    static AdmissionPools of(Policy policy, Limits limits, UsageSnapshot usage) {
        return new AdmissionPools(policy, usage, scale(POOL_RATIO, limits.headroom()) / usage.maxReplicas());
    }

    /**
     * The most that a light client may have added, as a fraction of its pool's free bytes. Those
     * shrink as the client adds state, so one client gets about a seventh of an unused pool.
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
     * The bytes that an address may have added recently and still count as new. That is enough for
     * an application to start: about 18 transactional IDs, or 500 packed entries.
     */
    private static final long NEW_ADDRESS_BYTES = 8_000;
    /**
     * The factor by which the pool of addresses is larger for an address that has added almost
     * nothing. A leaking job changes its addresses with each deployment, and so drains that pool.
     * The extra half still lets thousands of other applications start.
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
     * The growth of entries that counts as a flood, as a fraction of a pool. It is half a light
     * client's limit, so that eviction can begin before that client is refused.
     */
    private static final double FLOOD_RATIO = LIGHT_CLIENT_RATIO / 2;

    /**
     * Whether entries flood this broker. That depends on the packed size of all non-transactional
     * entries that the broker has recently admitted, from any client.
     */
    boolean hasFlood() {
        return usage.admittedEntryBytes() > scale(FLOOD_RATIO, poolBytes);
    }

    /**
     * Returns the milliseconds after which a pool gets back the bytes that it has spent on this
     * kind of state. That is normally the time until those bytes can be freed without harm.
     *
     * <p>While transaction state is below one budget, it is at most the time until an entry is
     * idle. The broker can then make up for new transaction state by evicting idle entries.
     */
    long refillMs(Kind kind) {
        long ownMs = policy.windowMs(kind);
        boolean displacesEntries = kind.remedy == Remedy.NONE
                && usage.afterFailover().transactionState() < policy.limits().budget();
        return displacesEntries ? Math.min(ownMs, policy.windowMs()) : ownMs;
    }

    /**
     * Returns the milliseconds by which these bytes delay the next admission from the fourth pool.
     *
     * @param kindCount the number of rate-limited kinds of state, which share that pool equally
     */
    double delayMs(Kind kind, long bytes, int kindCount) {
        return (double) refillMs(kind) * bytes * kindCount / Math.max(1, poolBytes);
    }
}
