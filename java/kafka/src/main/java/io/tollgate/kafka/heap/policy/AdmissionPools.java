package io.tollgate.kafka.heap.policy;

import static io.tollgate.kafka.heap.policy.Limits.scale;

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
public record AdmissionPools(Policy policy, long poolBytes) {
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
    static AdmissionPools of(Limits limits, int maxReplicas, Policy policy) {
        return new AdmissionPools(policy, scale(POOL_RATIO, limits.headroom()) / maxReplicas);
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
     * Returns the milliseconds after which a pool gets back the bytes that it has handed out for
     * this kind of state. That is the time until Kafka removes such state.
     */
    long refillMs(Kind kind) {
        return policy.lifetimeMs(kind);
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
