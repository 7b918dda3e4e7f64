package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.report.ClientBytes;
import io.tollgate.kafka.report.Member;
import io.tollgate.kafka.report.Suspect;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Decides which clients must wait when the heap is so full that new producer state is limited.
 *
 * <p>It keeps an <i>account</i> for each user and each IP address. Admitted state is <i>charged</i>
 * to both accounts. A charge expires after a <i>window</i> that depends on the {@link Kind} of
 * state ({@link #windowMs}). An account is <i>light</i> if its charges are small compared with
 * the memory that is still free, and otherwise <i>heavy</i>.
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
 * <p>Bounded: {@value #ACCOUNTS} accounts, of which one user's addresses may take half. Further
 * users share one <i>overflow account</i>, and so do the further addresses of each user.
 * Thread-safe.
 */
public final class Ledger {
    public static final int ACCOUNTS = 16_384;

    /**
     * The fixed-point scale of a pool's use: this value means 100 %. A pool records its use as a
     * fraction, not in bytes, so that it is not suddenly exhausted when it shrinks.
     */
    private static final double WHOLE_POOL = 1L << 48;

    /**
     * The bytes that were recently charged to one user.
     *
     * @param user the user's name, or null for all users that share the overflow account
     */
    public record UserBytes(String user, long bytes) {}

    private static final class Account {
        /** The recent charges, by {@link Kind#ordinal}. An item is null until its first charge. */
        @GuardedBy("Ledger.this")
        private final SlidingSum[] sums = new SlidingSum[Kind.ALL.size()];

        void add(Amounts amounts, List<Kind> kinds, ToLongFunction<Kind> windowMs, long nowMs) {
            for (Kind kind : kinds) {
                if (amounts.of(kind) > 0) {
                    if (sums[kind.ordinal()] == null) {
                        sums[kind.ordinal()] = new SlidingSum();
                    }
                    sums[kind.ordinal()].add(amounts.of(kind), nowMs, windowMs.applyAsLong(kind));
                }
            }
        }

        long recentBytes(List<Kind> kinds, ToLongFunction<Kind> windowMs, long nowMs) {
            long bytes = 0;
            for (Kind kind : kinds) {
                SlidingSum sum = sums[kind.ordinal()];
                bytes += sum == null ? 0 : sum.get(nowMs, windowMs.applyAsLong(kind));
            }
            return bytes;
        }
    }

    private static final class User {
        private final Account account = new Account();

        @GuardedBy("Ledger.this")
        private final Map<Long, Account> addresses = new HashMap<>(2);

        private final Account overflowAddresses = new Account();
    }

    @GuardedBy("this")
    private final Map<String, User> users = new HashMap<>();

    @GuardedBy("this")
    private final User overflowUsers = new User();

    @GuardedBy("this")
    private final Account poolOfUsers = new Account();

    @GuardedBy("this")
    private final Account poolOfAddresses = new Account();

    @GuardedBy("this")
    private final Account poolOfTransactions = new Account();
    /**
     * The earliest time at which the next rate-limited client is admitted, by {@link Kind#ordinal}.
     * Each kind has its own time, because transactional IDs may be admitted hours apart, and
     * entries must not wait for them.
     */
    @GuardedBy("this")
    private final double[] nextAdmissionMs = new double[Kind.ALL.size()];

    /**
     * The bytes that each client application has added, for log messages and JMX. Clients choose
     * their own client IDs, so no refusal depends on these counts.
     */
    @GuardedBy("this")
    private final ClientBytes clients = new ClientBytes();

    @GuardedBy("this")
    private int accounts;

    @GuardedBy("this")
    private long sharedAccountUses;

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
     *
     * @param client the application's client ID and address, which only log messages use. It may be
     *     null
     */
    public synchronized void charge(Requester requester, Member client, Amounts amounts, Plan plan, long nowMs) {
        if (amounts.of(plan.rateLimitedKinds()) > 0) {
            Account pool = poolFor(requester, amounts, plan, nowMs);
            if (pool != null) {
                pool.add(
                        fractionsOfPool(amounts, plan),
                        plan.rateLimitedKinds(),
                        AdmissionPools.of(plan)::refillMs,
                        nowMs);
            } else {
                delayNextAdmission(amounts, plan, nowMs);
            }
        }
        chargeAccounts(requester, client, amounts, plan, nowMs);
    }

    /**
     * Like {@link #charge}, but takes nothing from a pool. It is for state that the plan does not
     * limit, although it limits other state of that kind.
     */
    public synchronized void chargeAccounts(
            Requester requester, Member client, Amounts amounts, Plan plan, long nowMs) {
        User user = user(requester.user());
        user.account.add(amounts, Kind.ALL, kind -> windowMs(plan, kind), nowMs);
        address(user, requester.source()).add(amounts, Kind.ALL, kind -> windowMs(plan, kind), nowMs);
        for (Kind kind : Kind.ALL) {
            if (amounts.of(kind) > 0) {
                long periodMs = SlidingSum.longestMs(windowMs(plan, kind));
                clients.add(kind.name(), requester.user(), client, amounts.of(kind), periodMs, nowMs);
            }
        }
    }

    /**
     * Returns the pool from which the client passes at once, or null if the client is rate-limited.
     */
    private Account poolFor(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        Account pool = poolIfLight(requester, amounts, plan, nowMs);
        if (pool != null || !requester.isTransactional()) {
            return pool;
        }
        long spent = spent(poolOfTransactions, plan, nowMs);
        return spent + amounts.of(plan.rateLimitedKinds())
                        <= AdmissionPools.of(plan).poolBytes()
                ? poolOfTransactions
                : null;
    }

    private Account poolIfLight(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        User user = user(requester.user());
        if (AdmissionPools.of(plan)
                .isLightUser(recentBytesWith(amounts, user.account, plan, nowMs), spent(poolOfUsers, plan, nowMs))) {
            return poolOfUsers;
        }
        long ofAddress = recentBytesWith(amounts, address(user, requester.source()), plan, nowMs);
        return AdmissionPools.of(plan).isLightAddress(ofAddress, spent(poolOfAddresses, plan, nowMs))
                ? poolOfAddresses
                : null;
    }

    private static long recentBytesWith(Amounts amounts, Account account, Plan plan, long nowMs) {
        List<Kind> limited = plan.rateLimitedKinds();
        return account.recentBytes(limited, kind -> windowMs(plan, kind), nowMs) + amounts.of(limited);
    }

    /**
     * Returns the bytes that a pool has handed out and not yet got back, for all kinds of state
     * together.
     */
    private static long spent(Account pool, Plan plan, long nowMs) {
        return (long) (pool.recentBytes(Kind.ALL, AdmissionPools.of(plan)::refillMs, nowMs)
                / WHOLE_POOL
                * AdmissionPools.of(plan).poolBytes());
    }

    private static Amounts fractionsOfPool(Amounts amounts, Plan plan) {
        return Amounts.from(kind -> (long) Math.ceil(
                WHOLE_POOL * amounts.of(kind) / AdmissionPools.of(plan).poolBytes()));
    }

    private void delayNextAdmission(Amounts amounts, Plan plan, long nowMs) {
        for (Kind kind : plan.rateLimitedKinds()) {
            if (amounts.of(kind) > 0) {
                double fromMs = Math.max(nextAdmissionMs(kind, plan, nowMs), nowMs);
                nextAdmissionMs[kind.ordinal()] = fromMs
                        + AdmissionPools.of(plan)
                                .delayMs(
                                        kind,
                                        amounts.of(kind),
                                        plan.rateLimitedKinds().size());
            }
        }
    }

    /**
     * Returns the earliest time at which a rate-limited client may add this kind of state. It is at
     * most one window away, because all earlier charges have expired by then.
     */
    private double nextAdmissionMs(Kind kind, Plan plan, long nowMs) {
        nextAdmissionMs[kind.ordinal()] = Math.min(
                nextAdmissionMs[kind.ordinal()], nowMs + AdmissionPools.of(plan).refillMs(kind));
        return nextAdmissionMs[kind.ordinal()];
    }

    private User user(String name) {
        User user = users.get(name);
        if (user == null && tryOpenAccount(true)) {
            user = new User();
            users.put(name, user);
        }
        return user == null ? overflowUsers : user;
    }

    private Account address(User user, long source) {
        Account address = user.addresses.get(source);
        if (address == null && tryOpenAccount(user != overflowUsers && user.addresses.size() < ACCOUNTS / 2)) {
            address = new Account();
            user.addresses.put(source, address);
        }
        return address == null ? user.overflowAddresses : address;
    }

    /**
     * Reserves one of the ledger's accounts. Returns false if none is left, so that the caller must
     * use an overflow account.
     *
     * @param isAllowed false to fail in any case, as for a further address of a user that has too
     *     many
     */
    private boolean tryOpenAccount(boolean isAllowed) {
        if (isAllowed && accounts < ACCOUNTS) {
            accounts++;
            return true;
        }
        sharedAccountUses++;
        return false;
    }

    /** Removes the accounts that have no charge left within their windows. */
    public synchronized void sweep(Plan plan, long nowMs) {
        clients.sweep(nowMs);
        users.values().removeIf(user -> user.account.recentBytes(Kind.ALL, kind -> windowMs(plan, kind), nowMs) == 0);
        accounts = users.size();
        for (User user : users.values()) {
            user.addresses
                    .values()
                    .removeIf(address -> address.recentBytes(Kind.ALL, kind -> windowMs(plan, kind), nowMs) == 0);
            accounts += user.addresses.size();
        }
    }

    /** Returns the recent charges of each user for one kind of state, the largest first. */
    public synchronized List<UserBytes> bytesByUser(Kind kind, Plan plan, long nowMs) {
        List<Kind> kinds = List.of(kind);
        Stream<UserBytes> named = users.entrySet().stream()
                .map(user -> new UserBytes(
                        user.getKey(),
                        user.getValue().account.recentBytes(kinds, kind -> windowMs(plan, kind), nowMs)));
        return Stream.concat(
                        named,
                        Stream.of(new UserBytes(
                                null, overflowUsers.account.recentBytes(kinds, kind -> windowMs(plan, kind), nowMs))))
                .filter(user -> user.bytes > 0)
                .sorted(Comparator.comparingLong(UserBytes::bytes).reversed())
                .toList();
    }

    /**
     * Returns a description of the user's client application that has added most of this kind, or
     * an empty string if none is known.
     */
    public synchronized String clients(Kind kind, String user, long nowMs) {
        return clients.describe(kind.name(), user, nowMs);
    }

    /** Returns the application that {@link #clients} describes. */
    public synchronized Optional<Suspect> suspect(Kind kind, String user, long nowMs) {
        return clients.suspect(kind.name(), user, nowMs);
    }

    /** Returns how often a user or an address had to use an overflow account. */
    public synchronized long sharedAccountUses() {
        return sharedAccountUses;
    }

    /**
     * Returns the milliseconds for which new state of this kind stays charged to its client. That
     * is as long as it can stay in the heap, but only a short time for entries that can leave it.
     */
    public static long windowMs(Plan plan, Kind kind) {
        boolean canLeave = kind == Kind.PACKED && !plan.rateLimitedKinds().contains(kind);
        return canLeave ? plan.policy().windowMs() : plan.policy().lifetimeMs(kind);
    }
}
