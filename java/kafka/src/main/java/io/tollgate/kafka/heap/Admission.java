package io.tollgate.kafka.heap;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts the bytes that each user and address added within a window, and decides who may add more
 * while the heap is in danger.
 *
 * <p>Nobody is refused while all clients together add no more than the heap bears. Beyond that they
 * share a reserve, which lies between danger and the last resort. It has three parts:
 *
 * <ol>
 *   <li>A user passes if it added at most an eighth of what is left of the first part.
 *   <li>An address of another user passes by the same rule, from the second part.
 *   <li>All others take turns, at the rate that uses up the third part in one window.
 * </ol>
 *
 * <p>The first two rules are the dynamic thresholds with which network switches share a buffer.
 * Those who added most stop first, however many they are, and some room always stays for those who
 * added less. Only admissions use up the reserve. State from other leaders or a start does not.
 *
 * <p>Bounded: {@value #ACCOUNTS} users and addresses, and half of that for one user. Further users
 * share one account, and so do further addresses of a user. Each call takes one lock.
 */
final class Admission {
    static final int ACCOUNTS = 16_384;
    private static final int THRESHOLD_DIVISOR = 8;
    // Shares of the reserve. The rest is for what is added before the first refusal.
    private static final double FOR_USERS = 0.3;
    private static final double FOR_ADDRESSES = 0.2;
    private static final double FOR_TURNS = 0.2;

    /**
     * @param windowMs for how long an addition takes room in the heap
     * @param allowedBytes what all clients together may add in a window; {@link #ANY} out of
     *     danger
     */
    record Terms(long windowMs, long allowedBytes, long reserveBytes) {
        static final long ANY = Long.MAX_VALUE;
    }

    /** A user and what it added. The user is null for all those that share one account. */
    record Share(String user, long bytes) {}

    /** The part of the reserve that pays for a producer. */
    private enum ReservePool {
        NONE,
        USERS,
        ADDRESSES,
        TURNS
    }

    /** An admitted producer. What it adds later is counted where its first bytes were. */
    static final class Ticket {
        private final String user;
        private final long source;
        private final ReservePool pool;
        /** Counted at its admission, and not yet added. */
        private long prepaidBytes;

        private Ticket(String user, long source, ReservePool pool, long prepaidBytes) {
            this.user = user;
            this.source = source;
            this.pool = pool;
            this.prepaidBytes = prepaidBytes;
        }
    }

    private static final class User {
        private final SlidingSum added = new SlidingSum();
        private final Map<Long, SlidingSum> addresses = new HashMap<>(2);
        private final SlidingSum furtherAddresses = new SlidingSum();
    }

    private final Map<String, User> users = new HashMap<>();
    private final User furtherUsers = new User();
    private final SlidingSum added = new SlidingSum();
    private final SlidingSum spentByUsers = new SlidingSum();
    private final SlidingSum spentByAddresses = new SlidingSum();
    private double nextTurnMs;
    private int accounts;
    private long withoutAccount;

    /** @return 0 if a new producer may add so many bytes; otherwise the time to the next turn */
    synchronized long waitMs(String user, long source, long bytes, Terms terms, long nowMs) {
        boolean needsTurn = poolFor(user, source, bytes, terms, nowMs) == ReservePool.TURNS;
        return needsTurn ? (long) Math.ceil(Math.max(0, nextTurnMs - nowMs)) : 0;
    }

    /** A producer passes. Its first bytes count at once, because Kafka may add them much later. */
    synchronized Ticket admit(String user, long source, long bytes, Terms terms, long nowMs) {
        Ticket ticket = new Ticket(user, source, poolFor(user, source, bytes, terms, nowMs), bytes);
        count(ticket, bytes, terms, nowMs);
        return ticket;
    }

    /** Kafka has added state for an admitted producer. */
    synchronized void add(Ticket ticket, long bytes, Terms terms, long nowMs) {
        long prepaid = Math.min(bytes, ticket.prepaidBytes);
        ticket.prepaidBytes -= prepaid;
        count(ticket, bytes - prepaid, terms, nowMs);
    }

    private ReservePool poolFor(String name, long source, long bytes, Terms terms, long nowMs) {
        long windowMs = terms.windowMs;
        if (added.get(nowMs, windowMs) <= terms.allowedBytes) {
            return ReservePool.NONE;
        }
        User user = user(name);
        double forUsers = FOR_USERS * terms.reserveBytes - spentByUsers.get(nowMs, windowMs);
        if (user.added.get(nowMs, windowMs) + bytes <= forUsers / THRESHOLD_DIVISOR) {
            return ReservePool.USERS;
        }
        double forAddresses = FOR_ADDRESSES * terms.reserveBytes - spentByAddresses.get(nowMs, windowMs);
        if (address(user, source).get(nowMs, windowMs) + bytes <= forAddresses / THRESHOLD_DIVISOR) {
            return ReservePool.ADDRESSES;
        }
        return ReservePool.TURNS;
    }

    private void count(Ticket ticket, long bytes, Terms terms, long nowMs) {
        if (bytes == 0) {
            return;
        }
        long windowMs = terms.windowMs;
        User user = user(ticket.user);
        added.add(bytes, nowMs, windowMs);
        user.added.add(bytes, nowMs, windowMs);
        address(user, ticket.source).add(bytes, nowMs, windowMs);
        switch (ticket.pool) {
            case NONE -> {}
            case USERS -> spentByUsers.add(bytes, nowMs, windowMs);
            case ADDRESSES -> spentByAddresses.add(bytes, nowMs, windowMs);
            case TURNS -> {
                double costMs = windowMs * (bytes / (FOR_TURNS * terms.reserveBytes));
                nextTurnMs = Math.min(Math.max(nextTurnMs, nowMs) + costMs, nowMs + windowMs);
            }
        }
    }

    private User user(String name) {
        User user = users.get(name);
        if (user == null && tryOpenAccount(true)) {
            user = new User();
            users.put(name, user);
        }
        return user == null ? furtherUsers : user;
    }

    private SlidingSum address(User user, long source) {
        SlidingSum address = user.addresses.get(source);
        if (address == null && tryOpenAccount(user != furtherUsers && user.addresses.size() < ACCOUNTS / 2)) {
            address = new SlidingSum();
            user.addresses.put(source, address);
        }
        return address == null ? user.furtherAddresses : address;
    }

    /** Counts a new account, or that there is no room for it. */
    private boolean tryOpenAccount(boolean isAllowed) {
        if (isAllowed && accounts < ACCOUNTS) {
            accounts++;
            return true;
        }
        withoutAccount++;
        return false;
    }

    /** Removes the accounts that added nothing within the window. */
    synchronized void sweep(long windowMs, long nowMs) {
        users.values().removeIf(user -> user.added.get(nowMs, windowMs) == 0);
        accounts = users.size();
        for (User user : users.values()) {
            user.addresses.values().removeIf(address -> address.get(nowMs, windowMs) == 0);
            accounts += user.addresses.size();
        }
    }

    /** What each user added within the window, the heaviest first. */
    synchronized List<Share> shares(long windowMs, long nowMs) {
        Stream<Share> named = users.entrySet().stream()
                .map(user -> new Share(user.getKey(), user.getValue().added.get(nowMs, windowMs)));
        return Stream.concat(named, Stream.of(new Share(null, furtherUsers.added.get(nowMs, windowMs))))
                .filter(share -> share.bytes > 0)
                .sorted(Comparator.comparingLong(Share::bytes).reversed())
                .toList();
    }

    /** Times that a user or an address had to share an account. */
    synchronized long withoutAccount() {
        return withoutAccount;
    }
}
