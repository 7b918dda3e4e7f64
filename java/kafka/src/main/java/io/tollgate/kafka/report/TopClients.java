package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * The applications that bring most of a user's new producer IDs, as a text for the log and for JMX.
 * It shows who uses a quota, and {@link ClientBytes} who fills the heap. Requests of known
 * producers never get here.
 *
 * <p>Counts cover the current period of {@value #MINUTES} minutes and the one before. A producer ID
 * that is tried again is not counted again, unless {@value #REMEMBERED_IDS} others were refused
 * in between.
 *
 * <p>Bounds: the users' counts take {@value #MOST_BYTES} bytes, which is enough for over 2,000
 * users with one client each. Those of all users together take up to 2 MB more. Each call takes one
 * lock.
 */
public final class TopClients {
    /** In place of a name: all users together. */
    public static final String ALL_USERS = null;

    static final int MINUTES = 30;
    static final int MOST_BYTES = 6 << 20;
    private static final int REMEMBERED_IDS = 8_192;
    private static final long PERIOD_MS = MINUTES * 60_000L;

    /**
     * An application that brings so many producer IDs within half an hour most likely creates them
     * in a loop. In 20 partitions, a day at this rate takes 400 MB of the broker's heap.
     */
    static final int FLOOD = 1_000;

    /** The new producer IDs of one user, or of all. */
    private final class NewIds {
        private final Periods periods;
        private boolean hasFlood;
        /** Only for all users together. */
        private boolean isFloodReported;

        NewIds(long nowMs) {
            periods = new Periods(nowMs, dropped);
        }

        NewIds advance(long nowMs) {
            if (periods.advance(PERIOD_MS, nowMs)) {
                hasFlood = false;
                isFloodReported = false;
            }
            return this;
        }

        /** @return true once a period, if there is a flood */
        boolean add(Member member) {
            long ofGroup = periods.add(member, 1);
            boolean groupFloods =
                    ofGroup >= FLOOD && Portion.exact(ofGroup, count()).isLarge();
            // From here on, the counters' error could hide a flood.
            boolean userFloods = periods.current().total() >= FLOOD * Tally.GROUPS;
            boolean isFirstFlood =
                    (groupFloods || userFloods || periods.current().hasRandomIds()) && !hasFlood;
            hasFlood |= isFirstFlood;
            return isFirstFlood;
        }

        long count() {
            return periods.both().total();
        }
    }

    private final LongAdder dropped = new LongAdder();
    private final RecentUsers<NewIds> users = new RecentUsers<>(MOST_BYTES, dropped);
    /** The IDs that have to be tried again, the latest last. */
    private final Set<Long> counted = new LinkedHashSet<>();
    /** Null before the first producer ID. */
    private NewIds allUsers;

    /**
     * The client brought a producer ID that is new to the user's quota, and known from now on.
     *
     * @return true once a period for a user, if it floods
     */
    public boolean add(String user, long producerId, Client client, long nowMs) {
        return add(user, producerId, false, Member.of(client), nowMs);
    }

    /** The same for one that is refused, and so will come again. */
    public boolean addRefused(String user, long producerId, Client client, long nowMs) {
        return add(user, producerId, true, Member.of(client), nowMs);
    }

    private synchronized boolean add(String user, long producerId, boolean isRefused, Member member, long nowMs) {
        if (!isNew(user, producerId, isRefused)) {
            return false;
        }
        allUsers = orNew(ALL_USERS, nowMs);
        allUsers.add(member);
        NewIds ids = orNew(user, nowMs);
        boolean isFirstFlood = ids.add(member);
        users.put(user, ids, ids.periods.bytes());
        return isFirstFlood;
    }

    private boolean isNew(String user, long producerId, boolean isRefused) {
        Long key = producerId ^ (long) user.hashCode() << Integer.SIZE;
        boolean isNew = !counted.remove(key);
        if (isRefused) {
            counted.add(key);
        }
        if (counted.size() > REMEMBERED_IDS) {
            counted.remove(counted.iterator().next());
        }
        return isNew;
    }

    private NewIds orNew(String user, long nowMs) {
        NewIds ids = user == ALL_USERS ? allUsers : users.get(user);
        return ids == null ? new NewIds(nowMs) : ids.advance(nowMs);
    }

    /**
     * The applications that brought most, with their shares; empty if none is known.
     *
     * @param user a name, or {@link #ALL_USERS}
     */
    public synchronized String describe(String user, long nowMs) {
        String causes = orNew(user, nowMs).periods.both().causes(FLOOD);
        return causes.isEmpty() ? "" : howMany(user, nowMs) + ": " + causes;
    }

    /** The beginning of {@link #describe}, which names no application. */
    public synchronized String howMany(String user, long nowMs) {
        Tally tally = orNew(user, nowMs).periods.both();
        long minutes = Math.max(1, (nowMs - tally.startMs() + 59_999) / 60_000);
        return tally.total() == 0 ? "" : tally.total() + " new producer IDs in " + minutes + " min";
    }

    /** @return true once a period, if all users together flood, and none of them does alone */
    synchronized boolean takeSpreadFlood(long nowMs) {
        NewIds all = orNew(ALL_USERS, nowMs);
        if (!all.hasFlood || all.isFloodReported) {
            return false;
        }
        all.isFloodReported = true;
        return users.values().allMatch(user -> user.advance(nowMs).count() < FLOOD);
    }

    /** The application that {@link #describe} names first. */
    synchronized Optional<Suspect> suspect(String user, long nowMs) {
        return orNew(user, nowMs).periods.both().suspect(user, FLOOD);
    }

    /** Whether the user, or {@link #ALL_USERS}, has lately brought enough for a flood. */
    public synchronized boolean hasMany(String user, long nowMs) {
        return orNew(user, nowMs).count() >= FLOOD;
    }

    /** The client that brought all of the user's producer IDs; null if there are several. */
    synchronized Member onlyClient(String user, long nowMs) {
        return orNew(user, nowMs).periods.both().only();
    }

    /** How often a user, a group or an address has lost its counter. */
    long dropped() {
        return dropped.sum();
    }

    /** Forgets the users that have brought nothing for two periods. */
    public synchronized void sweep(long nowMs) {
        users.removeIf((user, ids) -> ids.advance(nowMs).count() == 0);
    }
}
