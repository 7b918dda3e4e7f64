package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.report.ClientBytes;
import io.tollgate.kafka.report.Member;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Counts what each user and address holds, which is what it added within each kind's window. While
 * the {@link Plan} limits some kinds, only those count, and all of them share one reserve:
 *
 * <ol>
 *   <li>A user passes if it holds little, compared with what is left of the users' pool.
 *   <li>An address of another user passes by the same rule, from the pool of addresses. That pool
 *       is larger for the first few kB of each address.
 *   <li>A transactional producer passes while a third pool lasts, because it can lose most.
 *   <li>All others take turns, at the rate that uses up a fourth pool in one window.
 * </ol>
 *
 * <p>The first two rules are the dynamic thresholds with which network switches share a buffer.
 * Those who hold most stop first, however many they are, and some room always stays for those who
 * hold less. Only admissions use up the pools. State from other leaders or a start does not.
 *
 * <p>Bounded: {@value #ACCOUNTS} users and addresses, and half of that for one user. Further users
 * share one account, and so do further addresses of a user. Each call takes one lock.
 *
 * <p>A pool gets its bytes back when they can be freed without harm. So the pools never hand out
 * more than the reserve, whatever the mix of floods. Even the first bytes of addresses have a cap.
 * Without it, a client with enough addresses could force the last resort on everybody.
 */
public final class Ledger {
    public static final int ACCOUNTS = 16_384;

    /**
     * A pool counts what it has spent as a fraction of its size, and this number stands for all of
     * it. A setting, a further replica or a full heap can make a pool smaller. If it counted bytes,
     * it could then be overdrawn, and would refuse bystanders.
     */
    private static final double WHOLE_POOL = 1L << 48;

    /** A user and what it holds. The user is null for all those that share one account. */
    public record UserBytes(String user, long bytes) {}

    private static final class Account {
        /** By kind; null until it has some of that kind. */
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
        private final Map<Long, Account> addresses = new HashMap<>(2);
        private final Account overflowAddresses = new Account();
    }

    private final Map<String, User> users = new HashMap<>();
    private final User overflowUsers = new User();
    private final Account poolOfUsers = new Account();
    private final Account poolOfAddresses = new Account();
    private final Account poolOfTransactions = new Account();
    /** By kind. One turn for a transactional ID can take hours, and must hold up no entry. */
    private final double[] nextAdmissionMs = new double[Kind.ALL.size()];

    private final SlidingSum nonTransactionalBytes = new SlidingSum();

    /** Only for the log. Clients choose their IDs, so no refusal depends on those. */
    private final ClientBytes clients = new ClientBytes();

    private boolean hasHeavyTransactionalProducer;
    private int accounts;
    private long sharedAccountUses;

    /** @return 0 if the client may add that now; otherwise the time to its turn */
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

    /** @param client null if it is no longer known */
    public synchronized void charge(Requester requester, Member client, Amounts amounts, Plan plan, long nowMs) {
        if (amounts.of(plan.rateLimitedKinds()) > 0) {
            Account pool = poolFor(requester, amounts, plan, nowMs);
            if (pool != null) {
                pool.add(fractionsOfPool(amounts, plan), plan.rateLimitedKinds(), plan.pools()::refillMs, nowMs);
            } else {
                delayNextAdmission(amounts, plan, nowMs);
            }
        }
        if (!requester.isTransactional()) {
            nonTransactionalBytes.add(
                    amounts.of(Kind.PACKED), nowMs, plan.policy().windowMs());
        }
        User user = user(requester.user());
        user.account.add(amounts, Kind.ALL, plan.policy()::windowMs, nowMs);
        address(user, requester.source()).add(amounts, Kind.ALL, plan.policy()::windowMs, nowMs);
        for (Kind kind : Kind.ALL) {
            if (amounts.of(kind) > 0) {
                long periodMs = SlidingSum.longestMs(plan.policy().windowMs(kind));
                clients.add(kind.name(), requester.user(), client, amounts.of(kind), periodMs, nowMs);
            }
        }
    }

    /** @return null if the client needs a turn */
    private Account poolFor(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        Account pool = poolIfLight(requester, amounts, plan, nowMs);
        if (pool != null || !requester.isTransactional()) {
            return pool;
        }
        // A heavy producer lowers two rungs, so no estimate may make it one.
        Plan exact = Plan.of(plan.policy(), plan.usage().withoutEstimates());
        hasHeavyTransactionalProducer |= poolIfLight(requester, amounts, exact, nowMs) == null;
        long spent = spent(poolOfTransactions, plan, nowMs);
        return spent + amounts.of(plan.rateLimitedKinds()) <= plan.pools().poolBytes() ? poolOfTransactions : null;
    }

    private Account poolIfLight(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        User user = user(requester.user());
        if (plan.pools()
                .isLightUser(recentBytesWith(amounts, user.account, plan, nowMs), spent(poolOfUsers, plan, nowMs))) {
            return poolOfUsers;
        }
        long ofAddress = recentBytesWith(amounts, address(user, requester.source()), plan, nowMs);
        return plan.pools().isLightAddress(ofAddress, spent(poolOfAddresses, plan, nowMs)) ? poolOfAddresses : null;
    }

    private static long recentBytesWith(Amounts amounts, Account account, Plan plan, long nowMs) {
        List<Kind> limited = plan.rateLimitedKinds();
        return account.recentBytes(limited, plan.policy()::windowMs, nowMs) + amounts.of(limited);
    }

    /** Of all kinds. One that is limited again later would otherwise find its part given away. */
    private static long spent(Account pool, Plan plan, long nowMs) {
        return (long) (pool.recentBytes(Kind.ALL, plan.pools()::refillMs, nowMs)
                / WHOLE_POOL
                * plan.pools().poolBytes());
    }

    private static Amounts fractionsOfPool(Amounts amounts, Plan plan) {
        return Amounts.from(kind ->
                (long) Math.ceil(WHOLE_POOL * amounts.of(kind) / plan.pools().poolBytes()));
    }

    private void delayNextAdmission(Amounts amounts, Plan plan, long nowMs) {
        for (Kind kind : plan.rateLimitedKinds()) {
            if (amounts.of(kind) > 0) {
                double fromMs = Math.max(nextAdmissionMs(kind, plan, nowMs), nowMs);
                nextAdmissionMs[kind.ordinal()] = fromMs
                        + plan.pools()
                                .delayMs(
                                        kind,
                                        amounts.of(kind),
                                        plan.rateLimitedKinds().size());
            }
        }
    }

    /** Within a window, all that was added in turns has gone, however much it was. */
    private double nextAdmissionMs(Kind kind, Plan plan, long nowMs) {
        nextAdmissionMs[kind.ordinal()] =
                Math.min(nextAdmissionMs[kind.ordinal()], nowMs + plan.pools().refillMs(kind));
        return nextAdmissionMs[kind.ordinal()];
    }

    /** See {@link UsageSnapshot}. */
    public synchronized long admittedEntryBytes(Policy policy, long nowMs) {
        return nonTransactionalBytes.get(nowMs, policy.windowMs());
    }

    /** Whether a transactional producer that holds much has asked since the last call. */
    public synchronized boolean takeHasHeavyTransactionalProducer() {
        boolean hasHad = hasHeavyTransactionalProducer;
        hasHeavyTransactionalProducer = false;
        return hasHad;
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

    /** Counts a new account, or that there is no room for it. */
    private boolean tryOpenAccount(boolean isAllowed) {
        if (isAllowed && accounts < ACCOUNTS) {
            accounts++;
            return true;
        }
        sharedAccountUses++;
        return false;
    }

    /** Removes the accounts that hold nothing. */
    public synchronized void sweep(Policy policy, long nowMs) {
        clients.sweep(nowMs);
        users.values().removeIf(user -> user.account.recentBytes(Kind.ALL, policy::windowMs, nowMs) == 0);
        accounts = users.size();
        for (User user : users.values()) {
            user.addresses.values().removeIf(address -> address.recentBytes(Kind.ALL, policy::windowMs, nowMs) == 0);
            accounts += user.addresses.size();
        }
    }

    /** What each user holds of a kind, the heaviest first. */
    public synchronized List<UserBytes> bytesByUser(Kind kind, Policy policy, long nowMs) {
        List<Kind> kinds = List.of(kind);
        Stream<UserBytes> named = users.entrySet().stream()
                .map(user -> new UserBytes(
                        user.getKey(), user.getValue().account.recentBytes(kinds, policy::windowMs, nowMs)));
        return Stream.concat(
                        named,
                        Stream.of(
                                new UserBytes(null, overflowUsers.account.recentBytes(kinds, policy::windowMs, nowMs))))
                .filter(user -> user.bytes > 0)
                .sorted(Comparator.comparingLong(UserBytes::bytes).reversed())
                .toList();
    }

    /** See {@link ClientBytes#describe}. */
    public synchronized String clients(Kind kind, String user, long nowMs) {
        return clients.describe(kind.name(), user, nowMs);
    }

    /** Times that a user or an address had to share an account. */
    public synchronized long sharedAccountUses() {
        return sharedAccountUses;
    }
}
