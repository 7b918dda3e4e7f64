package io.tollgate.kafka.report;

import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the weight of clients (new producer IDs or bytes) over the current period of time and the
 * previous one.
 *
 * <p>Each weight goes into two overlapping {@link Tally} objects. One covers the current period,
 * and the other covers both periods. So tallies never have to be merged. Not thread-safe.
 */
final class Periods {
    private final LongAdder dropped;
    private Tally current;
    private Tally both;

    Periods(long nowMs, LongAdder dropped) {
        this.dropped = dropped;
        current = new Tally(nowMs, dropped);
        both = current;
    }

    /**
     * Starts a new period if the current one has lasted {@code periodMs}, and returns whether it
     * did.
     */
    boolean advance(long periodMs, long nowMs) {
        long periods = (nowMs - current.startMs()) / periodMs;
        if (periods <= 0) {
            return false;
        }
        Tally last = current;
        current = new Tally(nowMs, dropped);
        both = periods == 1 ? last : current;
        return true;
    }

    /**
     * Adds a client's weight to both tallies.
     *
     * @param member the client, or null if it is unknown
     * @return a lower bound of the weight of the client's application in the current period, or 0
     *     if the client is unknown
     */
    long add(Member member, long weight) {
        if (both != current) {
            both.add(member, weight);
        }
        return current.add(member, weight);
    }

    Tally current() {
        return current;
    }

    /**
     * Returns the tally of the previous and the current period together. If no period came directly
     * before the current one, this is the current period's tally.
     */
    Tally both() {
        return both;
    }

    long bytes() {
        return current.bytes() + (both == current ? 0 : both.bytes());
    }
}
