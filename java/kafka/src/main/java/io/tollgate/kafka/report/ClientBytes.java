package io.tollgate.kafka.report;

import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/**
 * Finds the applications that add the most bytes of each kind of state to the heap, so that the log
 * can name them. A count of producer IDs would not show that: one producer writes to one partition,
 * and another to hundreds.
 *
 * <p>The caller chooses the length of a counting <i>period</i>. The counts cover the current period
 * and the previous one. They take at most {@value #MAX_BYTES} bytes for all users and kinds
 * together. Not thread-safe.
 */
public final class ClientBytes {
    static final int MAX_BYTES = 6 << 20;

    /**
     * The byte counts of one kind of state, for one user or for all users together.
     *
     * @param periodMs the length of a period in milliseconds, as the latest call of {@code add}
     *     gave it
     */
    private record Counts(Periods periods, long periodMs) {
        Tally at(long nowMs) {
            periods.advance(periodMs, nowMs);
            return periods.both();
        }
    }

    private final LongAdder dropped = new LongAdder();
    private final RecentUsers<Counts> counts = new RecentUsers<>(MAX_BYTES, dropped);

    /**
     * Counts {@code bytes} of one kind of state that a user's client has added to the heap.
     *
     * @param client the client, or null if it is unknown. Bytes of unknown clients still count in
     *     the total, and so lower the percentages of the known clients
     */
    public void add(String kind, String user, Member client, long bytes, long periodMs, long nowMs) {
        addTo(key(kind, TopClients.ALL_USERS), client, bytes, periodMs, nowMs);
        addTo(key(kind, user), client, bytes, periodMs, nowMs);
    }

    private void addTo(String key, Member client, long bytes, long periodMs, long nowMs) {
        Counts before = counts.get(key);
        Periods periods = before == null ? new Periods(nowMs, dropped) : before.periods;
        periods.advance(periodMs, nowMs);
        periods.add(client, bytes);
        counts.put(key, new Counts(periods, periodMs), periods.bytes());
    }

    private static String key(String kind, String user) {
        return user == TopClients.ALL_USERS ? kind : kind + " " + user;
    }

    /**
     * Returns a text that names the application that added the most bytes of this kind, with its
     * percentage. The text is "no client stands out" if no application added a large part, and
     * empty if no bytes were counted.
     *
     * @param user a user's name, or {@link TopClients#ALL_USERS} for all users together
     */
    public String describe(String kind, String user, long nowMs) {
        Counts found = counts.get(key(kind, user));
        return found == null ? "" : found.at(nowMs).topCause();
    }

    /** Returns the application that {@link #describe} names, if it names one by its client ID. */
    public Optional<Suspect> suspect(String kind, String user, long nowMs) {
        return Optional.ofNullable(counts.get(key(kind, user)))
                .flatMap(found -> found.at(nowMs).suspect(user, Long.MAX_VALUE));
    }

    /** Removes the counts to which nothing was added in the current period or the previous one. */
    public void sweep(long nowMs) {
        counts.removeIf((key, found) -> found.at(nowMs).total() == 0);
    }
}
