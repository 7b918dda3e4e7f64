package io.tollgate.kafka.report;

import java.util.concurrent.atomic.LongAdder;

/** Two tallies that overlap, so that none ever has to be merged with another. Not thread-safe. */
final class Periods {
    private final LongAdder dropped;
    private Tally current;
    private Tally both;

    Periods(long nowMs, LongAdder dropped) {
        this.dropped = dropped;
        current = new Tally(nowMs, dropped);
        both = current;
    }

    /** @return whether the current period was over, so that a new one has begun */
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

    /** As {@link Tally#add} of the current period. */
    long add(Member member, long weight, long nowMs) {
        if (both != current) {
            both.add(member, weight, nowMs);
        }
        return current.add(member, weight, nowMs);
    }

    Tally current() {
        return current;
    }

    /** Since the start of the period before. It is the current one if there was none. */
    Tally both() {
        return both;
    }

    long bytes() {
        return current.bytes() + (both == current ? 0 : both.bytes());
    }
}
