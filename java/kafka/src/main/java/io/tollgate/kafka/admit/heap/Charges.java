package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.SlidingSum;
import java.util.List;
import java.util.function.ToLongFunction;

/** The recent charges of a user, an IP address or a pool, by kind of state. Not thread-safe. */
final class Charges {
    /** The recent charges, by {@link Kind#ordinal}. An item is null until its first charge. */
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

    /** Returns the total of these kinds' charges that have not expired. */
    long recent(List<Kind> kinds, ToLongFunction<Kind> windowMs, long nowMs) {
        long total = 0;
        for (Kind kind : kinds) {
            SlidingSum sum = sums[kind.ordinal()];
            total += sum == null ? 0 : sum.get(nowMs, windowMs.applyAsLong(kind));
        }
        return total;
    }
}
