package io.tollgate.kafka.admit.heap;

import static io.tollgate.kafka.keep.plan.Tuning.LIGHT_CLIENT_RATIO;
import static io.tollgate.kafka.keep.plan.Tuning.NEW_ADDRESS_BYTES;
import static io.tollgate.kafka.keep.plan.Tuning.NEW_ADDRESS_POOL_FACTOR;
import static io.tollgate.kafka.keep.plan.Tuning.POOL_RATIO;

import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;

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
     * Returns this broker's pools. Whatever a leader admits is also copied to its followers, which
     * cannot refuse it. So a broker's own clients get the headroom divided by the largest
     * replication factor of the partitions that it leads.
     */
    public static AdmissionPools of(Plan plan) {
        return new AdmissionPools(
                plan.policy(),
                (long) (POOL_RATIO * plan.headroom()) / plan.usage().maxReplicas());
    }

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
