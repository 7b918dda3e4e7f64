package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The bytes that each user and each IP address has recently added. Admitted state is <i>charged</i>
 * to both of these <i>accounts</i>, and a charge expires after its {@linkplain #windowMs window}.
 *
 * <p>Bounded: {@value #MAX} accounts, of which one user's addresses may take half. Further users
 * share one <i>overflow account</i>, and so do the further addresses of each user. Not thread-safe.
 */
public final class Accounts {
    /** The maximum number of accounts, of users and addresses together. */
    public static final int MAX = 16_384;

    /**
     * The bytes that were recently charged to one user.
     *
     * @param user the user's name, or null for all users that share the overflow account
     */
    public record UserBytes(String user, long bytes) {}

    /** The bytes that were recently charged to one address, which {@code source} identifies. */
    public record AddressBytes(long source, long bytes) {}

    /** The account of one user, and those of its addresses. */
    static final class User {
        private final Charges account = new Charges();
        private final Map<Long, Charges> addresses = new HashMap<>(2);
        private final Charges overflowAddresses = new Charges();
    }

    private final Map<String, User> users = new HashMap<>();
    private final User overflowUsers = new User();
    private int count;
    private long overflowUses;

    Accounts() {}

    /**
     * Returns the milliseconds for which new state of this kind stays charged to its client. That
     * is as long as it can stay in the heap, but only a short time for entries that can leave it.
     */
    public static long windowMs(Plan plan, Kind kind) {
        boolean canLeave = kind == Kind.PACKED && !plan.rateLimitedKinds().contains(kind);
        return canLeave ? plan.policy().windowMs() : plan.policy().lifetimeMs(kind);
    }

    /** Charges these amounts to the accounts of the requester's user and address. */
    void charge(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        User user = user(requester.user());
        user.account.add(amounts, Kind.ALL, kind -> windowMs(plan, kind), nowMs);
        address(user, requester.source()).add(amounts, Kind.ALL, kind -> windowMs(plan, kind), nowMs);
    }

    /** Returns the bytes that a user has recently added of the kinds that the plan limits. */
    long limitedBytesOfUser(User user, Plan plan, long nowMs) {
        return recentBytes(user.account, plan.rateLimitedKinds(), plan, nowMs);
    }

    /** Returns the bytes that an address has recently added of the kinds that the plan limits. */
    long limitedBytesOfAddress(User user, long source, Plan plan, long nowMs) {
        return recentBytes(address(user, source), plan.rateLimitedKinds(), plan, nowMs);
    }

    private static long recentBytes(Charges account, List<Kind> kinds, Plan plan, long nowMs) {
        return account.recent(kinds, kind -> windowMs(plan, kind), nowMs);
    }

    /** Returns a user's accounts. It opens one for a new user, if any is left. */
    User user(String name) {
        User user = users.get(name);
        if (user == null && tryOpenAccount(true)) {
            user = new User();
            users.put(name, user);
        }
        return user == null ? overflowUsers : user;
    }

    private Charges address(User user, long source) {
        Charges address = user.addresses.get(source);
        if (address == null && tryOpenAccount(user != overflowUsers && user.addresses.size() < MAX / 2)) {
            address = new Charges();
            user.addresses.put(source, address);
        }
        return address == null ? user.overflowAddresses : address;
    }

    /**
     * Reserves an account. Returns false if none is left, so that the caller must use an overflow
     * account.
     *
     * @param isAllowed false to fail in any case, as for a further address of a user that has too
     *     many
     */
    private boolean tryOpenAccount(boolean isAllowed) {
        if (isAllowed && count < MAX) {
            count++;
            return true;
        }
        overflowUses++;
        return false;
    }

    /** Removes the accounts that have no charge left within their windows. */
    void sweep(Plan plan, long nowMs) {
        users.values().removeIf(user -> recentBytes(user.account, Kind.ALL, plan, nowMs) == 0);
        count = users.size();
        for (User user : users.values()) {
            user.addresses.values().removeIf(address -> recentBytes(address, Kind.ALL, plan, nowMs) == 0);
            count += user.addresses.size();
        }
    }

    /** Returns the recent charges of each user for one kind of state, the largest first. */
    List<UserBytes> bytesByUser(Kind kind, Plan plan, long nowMs) {
        List<Kind> kinds = List.of(kind);
        Stream<UserBytes> named = users.entrySet().stream()
                .map(user -> new UserBytes(user.getKey(), recentBytes(user.getValue().account, kinds, plan, nowMs)));
        UserBytes others = new UserBytes(null, recentBytes(overflowUsers.account, kinds, plan, nowMs));
        return Stream.concat(named, Stream.of(others))
                .filter(user -> user.bytes > 0)
                .sorted(Comparator.comparingLong(UserBytes::bytes).reversed())
                .toList();
    }

    /** Returns the address of a user with most recent charges for one kind of state. */
    Optional<AddressBytes> heaviestAddress(String name, Kind kind, Plan plan, long nowMs) {
        return Stream.ofNullable(users.get(name))
                .flatMap(user -> user.addresses.entrySet().stream())
                .map(one -> new AddressBytes(one.getKey(), recentBytes(one.getValue(), List.of(kind), plan, nowMs)))
                .max(Comparator.comparingLong(AddressBytes::bytes));
    }

    /** Returns how often a user or an address had to use an overflow account. */
    long overflowUses() {
        return overflowUses;
    }
}
