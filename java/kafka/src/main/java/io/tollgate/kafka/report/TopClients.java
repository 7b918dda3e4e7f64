package io.tollgate.kafka.report;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.report.GroupCounts.Member;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * The applications that bring most of a user's new producer IDs, as a text for the log and for JMX.
 * It shows an operator where to look. Requests of known producers never get here.
 *
 * <p>Counts cover the current period of {@value #MINUTES} minutes and the one before. A producer ID
 * that is tried again is not counted again, unless {@value #REMEMBERED_IDS} others came in between.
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

    /** Two tallies that overlap, so that none ever has to be merged with another. */
    private final class Periods {
        private Tally current;
        /** Since the start of the period before. It is the current one if there was none. */
        private Tally both;

        private boolean hasFlood;
        /** Only for all users together. */
        private boolean isFloodReported;

        Periods(long nowMs) {
            current = new Tally(nowMs, dropped);
            both = current;
        }

        /** Starts a new period if the current one is over. */
        Periods advance(long nowMs) {
            long periods = (nowMs - current.startMs()) / PERIOD_MS;
            if (periods > 0) {
                Tally last = current;
                current = new Tally(nowMs, dropped);
                both = periods == 1 ? last : current;
                hasFlood = false;
                isFloodReported = false;
            }
            return this;
        }

        /** @return true once a period, if there is a flood */
        boolean add(Member member, long nowMs) {
            long ofGroup = current.add(member, nowMs);
            if (both != current) {
                both.add(member, nowMs);
            }
            boolean groupFloods = ofGroup >= Tally.FLOOD
                    && Portion.exact(ofGroup, both.producerIds()).isLarge();
            // From here on, the counters' error could hide a flood.
            boolean userFloods = current.producerIds() >= Tally.FLOOD * Tally.GROUPS;
            boolean isFirstFlood = (groupFloods || userFloods) && !hasFlood;
            hasFlood |= isFirstFlood;
            return isFirstFlood;
        }

        long bytes() {
            return current.bytes() + (both == current ? 0 : both.bytes());
        }
    }

    private record Seen(Client client, Member member) {}

    /**
     * To find a client's group takes longer than all the counting, and a flood repeats its client.
     */
    private volatile Seen latest;

    private final LongAdder dropped = new LongAdder();
    private final RecentUsers<Periods> users = new RecentUsers<>(MOST_BYTES, dropped);
    /** The latest last. */
    private final Set<Long> counted = new LinkedHashSet<>();
    /** Null before the first producer ID. */
    private Periods allUsers;

    /**
     * The client brought a producer ID that is new to the user's quota, admitted or not.
     *
     * @return true once a period for a user, if it floods
     */
    public boolean add(String user, long producerId, Client client, long nowMs) {
        Seen seen = latest;
        if (seen == null || !seen.client.equals(client)) {
            seen = new Seen(client, Member.of(client));
            latest = seen;
        }
        return add(user, producerId, seen.member, nowMs);
    }

    private synchronized boolean add(String user, long producerId, Member member, long nowMs) {
        if (!isNew(user, producerId)) {
            return false;
        }
        allUsers = orNew(ALL_USERS, nowMs);
        allUsers.add(member, nowMs);
        Periods periods = orNew(user, nowMs);
        boolean isFirstFlood = periods.add(member, nowMs);
        users.put(user, periods, periods.bytes());
        return isFirstFlood;
    }

    private boolean isNew(String user, long producerId) {
        Long key = producerId ^ (long) user.hashCode() << Integer.SIZE;
        boolean isNew = !counted.remove(key);
        counted.add(key);
        if (counted.size() > REMEMBERED_IDS) {
            counted.remove(counted.iterator().next());
        }
        return isNew;
    }

    private Periods orNew(String user, long nowMs) {
        Periods periods = user == ALL_USERS ? allUsers : users.get(user);
        return periods == null ? new Periods(nowMs) : periods.advance(nowMs);
    }

    /**
     * The applications that brought most, with their shares; empty if none is known.
     *
     * @param user a name, or {@link #ALL_USERS}
     */
    public synchronized String describe(String user, long nowMs) {
        return orNew(user, nowMs).both.describe(nowMs);
    }

    /** @return true once a period, if all users together flood, and none of them does alone */
    synchronized boolean takeSpreadFlood(long nowMs) {
        Periods all = orNew(ALL_USERS, nowMs);
        if (!all.hasFlood || all.isFloodReported) {
            return false;
        }
        all.isFloodReported = true;
        return users.values().allMatch(user -> user.advance(nowMs).both.producerIds() < Tally.FLOOD);
    }

    /** The user's new producer IDs per hour, or those of a flood that began later, if more. */
    synchronized double perHour(String user, long nowMs) {
        return orNew(user, nowMs).current.perHour(nowMs);
    }

    /** The client that brought all of the user's producer IDs; null if there are several. */
    synchronized Member onlyClient(String user, long nowMs) {
        return orNew(user, nowMs).both.only();
    }

    /** How often a user, a group or an address has lost its counter. */
    long dropped() {
        return dropped.sum();
    }

    /** Forgets the users that have brought nothing for two periods. */
    public synchronized void sweep(long nowMs) {
        users.removeIf((user, periods) -> periods.advance(nowMs).both.producerIds() == 0);
    }
}
