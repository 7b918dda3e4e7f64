package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.admit.heap.Accounts.AddressBytes;
import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import java.util.List;
import java.util.Optional;

/**
 * Decides which clients must wait when the heap is so full that new producer state is limited.
 *
 * <p>Admitted state is <i>charged</i> to the {@link Accounts} of its user and its IP address. An
 * account is <i>light</i> if its recent charges are small compared with the memory that is still
 * free, and otherwise <i>heavy</i>.
 *
 * <p>The {@link Plan} says which kinds of state are limited. The memory that is left for them is
 * divided into four <i>pools</i> ({@link AdmissionPools}). A request tries them in this order:
 *
 * <ol>
 *   <li>A light user passes at once, from the users' pool.
 *   <li>A light address of a heavy user passes at once, from the addresses' pool.
 *   <li>A transactional producer passes at once while a third pool lasts, because a refusal harms
 *       it most.
 *   <li>All other clients are <i>rate-limited</i>: they are admitted one after the other, at the
 *       rate that uses up the fourth pool in one window.
 * </ol>
 *
 * <p>The fuller a pool is, the less a client may have added to count as light. So the heaviest
 * clients stop first, however many they are, and some memory always remains for lighter ones.
 * Network switches use the same rule for a shared buffer, and call it dynamic thresholds.
 *
 * <p>A pool gets its bytes back only when their charge expires. So no mix of floods gets more
 * memory than the pools have, not even from a client with many addresses. Only admissions use up
 * the pools, and replicated or loaded state does not.
 *
 * <p>Thread-safe.
 */
public final class Ledger {
    /**
     * The fixed-point scale of a pool's use: this value means 100 %. A pool records its use as a
     * fraction, not in bytes, so that it is not suddenly exhausted when it shrinks.
     */
    private static final double WHOLE_POOL = 1L << 48;

    @GuardedBy("this")
    private final Accounts accounts = new Accounts();

    @GuardedBy("this")
    private final Charges poolOfUsers = new Charges();

    @GuardedBy("this")
    private final Charges poolOfAddresses = new Charges();

    @GuardedBy("this")
    private final Charges poolOfTransactions = new Charges();

    /**
     * The earliest time at which the next rate-limited client is admitted, by {@link Kind#ordinal}.
     * Each kind has its own time, because transactional IDs may be admitted hours apart, and
     * entries must not wait for them.
     */
    @GuardedBy("this")
    private final double[] nextAdmissionMs = new double[Kind.ALL.size()];

    /**
     * Returns how many milliseconds the client must wait before it may add these amounts, or 0 if
     * it may add them now.
     */
    public long waitMs(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        return amounts.of(plan.rateLimitedKinds()) == 0 ? 0 : waitMsIfLimited(requester, amounts, plan, nowMs);
    }

    private synchronized long waitMsIfLimited(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        if (poolFor(requester, amounts, plan, nowMs) != null) {
            return 0;
        }
        double waitMs = 0;
        for (Kind kind : plan.rateLimitedKinds()) {
            if (amounts.of(kind) > 0) {
                waitMs = Math.max(waitMs, nextAdmissionMs(kind, plan, nowMs) - nowMs);
            }
        }
        return (long) Math.ceil(waitMs);
    }

    /**
     * Charges admitted state to the accounts of its user and address. If the plan limits that kind
     * of state, the bytes are also taken from a pool.
     */
    public synchronized void charge(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        if (amounts.of(plan.rateLimitedKinds()) > 0) {
            AdmissionPools pools = AdmissionPools.of(plan);
            Charges pool = poolFor(requester, amounts, plan, nowMs);
            if (pool != null) {
                pool.add(fractionsOfPool(amounts, pools), plan.rateLimitedKinds(), pools::refillMs, nowMs);
            } else {
                delayNextAdmission(amounts, plan, nowMs);
            }
        }
        accounts.charge(requester, amounts, plan, nowMs);
    }

    /**
     * Like {@link #charge}, but takes nothing from a pool. It is for state that the plan does not
     * limit, although it limits other state of that kind.
     */
    public synchronized void chargeAccounts(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        accounts.charge(requester, amounts, plan, nowMs);
    }

    /**
     * Returns the pool from which the client passes at once, or null if the client is rate-limited.
     */
    private Charges poolFor(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        AdmissionPools pools = AdmissionPools.of(plan);
        long bytes = amounts.of(plan.rateLimitedKinds());
        Accounts.User user = accounts.user(requester.user());
        long ofUser = accounts.limitedBytesOfUser(user, plan, nowMs) + bytes;
        if (pools.isLightUser(ofUser, spent(poolOfUsers, pools, nowMs))) {
            return poolOfUsers;
        }
        long ofAddress = accounts.limitedBytesOfAddress(user, requester.source(), plan, nowMs) + bytes;
        if (pools.isLightAddress(ofAddress, spent(poolOfAddresses, pools, nowMs))) {
            return poolOfAddresses;
        }
        if (requester.isTransactional() && spent(poolOfTransactions, pools, nowMs) + bytes <= pools.poolBytes()) {
            return poolOfTransactions;
        }
        return null;
    }

    /**
     * Returns the bytes that a pool has handed out and not yet got back, for all kinds of state
     * together.
     */
    private static long spent(Charges pool, AdmissionPools pools, long nowMs) {
        return (long) (pool.recent(Kind.ALL, pools::refillMs, nowMs) / WHOLE_POOL * pools.poolBytes());
    }

    private static Amounts fractionsOfPool(Amounts amounts, AdmissionPools pools) {
        return Amounts.from(kind -> (long) Math.ceil(WHOLE_POOL * amounts.of(kind) / pools.poolBytes()));
    }

    private void delayNextAdmission(Amounts amounts, Plan plan, long nowMs) {
        AdmissionPools pools = AdmissionPools.of(plan);
        List<Kind> limited = plan.rateLimitedKinds();
        for (Kind kind : limited) {
            if (amounts.of(kind) > 0) {
                double fromMs = Math.max(nextAdmissionMs(kind, plan, nowMs), nowMs);
                nextAdmissionMs[kind.ordinal()] = fromMs + pools.delayMs(kind, amounts.of(kind), limited.size());
            }
        }
    }

    /**
     * Returns the earliest time at which a rate-limited client may add this kind of state. It is at
     * most one window away, because all earlier charges have expired by then.
     */
    private double nextAdmissionMs(Kind kind, Plan plan, long nowMs) {
        long latestMs = nowMs + AdmissionPools.of(plan).refillMs(kind);
        nextAdmissionMs[kind.ordinal()] = Math.min(nextAdmissionMs[kind.ordinal()], latestMs);
        return nextAdmissionMs[kind.ordinal()];
    }

    /** Removes the accounts that have no charge left within their windows. */
    public synchronized void sweep(Plan plan, long nowMs) {
        accounts.sweep(plan, nowMs);
    }

    /** Returns the recent charges of each user for one kind of state, the largest first. */
    public synchronized List<UserBytes> bytesByUser(Kind kind, Plan plan, long nowMs) {
        return accounts.bytesByUser(kind, plan, nowMs);
    }

    /** Returns the address of a user with most recent charges for one kind of state. */
    public synchronized Optional<AddressBytes> heaviestAddress(String user, Kind kind, Plan plan, long nowMs) {
        return accounts.heaviestAddress(user, kind, plan, nowMs);
    }

    /** Returns how often a user or an address had to use an overflow account. */
    public synchronized long sharedAccountUses() {
        return accounts.overflowUses();
    }
}
