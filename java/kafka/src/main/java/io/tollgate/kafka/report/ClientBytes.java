package io.tollgate.kafka.report;

import java.util.concurrent.atomic.LongAdder;

/**
 * The applications that add most bytes of each kind of state, for the lines about the heap. The
 * number of producer IDs does not tell: one producer writes to one partition, another to hundreds.
 *
 * <p>Counts cover the current period and the one before. Bounded: {@value #MOST_BYTES} bytes for
 * all users and kinds. Not thread-safe.
 */
public final class ClientBytes {
    static final int MOST_BYTES = 6 << 20;

    /** @param periodMs as of the latest addition */
    private record Counts(Periods periods, long periodMs) {
        Tally at(long nowMs) {
            periods.advance(periodMs, nowMs);
            return periods.both();
        }
    }

    private final LongAdder dropped = new LongAdder();
    private final RecentUsers<Counts> counts = new RecentUsers<>(MOST_BYTES, dropped);

    /** @param client null if it is not known. Its bytes still lower the shares of the others */
    public void add(String kind, String user, Member client, long bytes, long periodMs, long nowMs) {
        addTo(key(kind, TopClients.ALL_USERS), client, bytes, periodMs, nowMs);
        addTo(key(kind, user), client, bytes, periodMs, nowMs);
    }

    private void addTo(String key, Member client, long bytes, long periodMs, long nowMs) {
        Counts before = counts.get(key);
        Periods periods = before == null ? new Periods(nowMs, dropped) : before.periods;
        periods.advance(periodMs, nowMs);
        periods.add(client, bytes, nowMs);
        counts.put(key, new Counts(periods, periodMs), periods.bytes());
    }

    private static String key(String kind, String user) {
        return user == TopClients.ALL_USERS ? kind : kind + " " + user;
    }

    /**
     * The application that added most, with its share; empty if none is known.
     *
     * @param user a name, or {@link TopClients#ALL_USERS}
     */
    public String describe(String kind, String user, long nowMs) {
        Counts found = counts.get(key(kind, user));
        return found == null ? "" : found.at(nowMs).topCause();
    }

    /** Forgets the users that have added nothing for two periods. */
    public void sweep(long nowMs) {
        counts.removeIf((key, found) -> found.at(nowMs).total() == 0);
    }
}
