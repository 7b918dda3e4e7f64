package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.admit.heap.Accounts;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.SlidingSum;
import io.tollgate.kafka.report.ClientBytes;
import io.tollgate.kafka.report.Member;
import io.tollgate.kafka.report.Suspect;
import java.util.Optional;

/**
 * The bytes that each client application has recently added, so that the log and JMX can name it.
 * Clients choose their own client IDs, so no refusal depends on these counts. Thread-safe.
 */
public final class ClientCharges {
    @GuardedBy("this")
    private final ClientBytes clients = new ClientBytes();

    /**
     * Counts state that was charged to a user.
     *
     * @param client the application's client ID and address, or null if they are unknown
     */
    public synchronized void add(String user, Member client, Amounts amounts, Plan plan, long nowMs) {
        for (Kind kind : Kind.ALL) {
            if (amounts.of(kind) > 0) {
                long periodMs = SlidingSum.longestMs(Accounts.windowMs(plan, kind));
                clients.add(kind.name(), user, client, amounts.of(kind), periodMs, nowMs);
            }
        }
    }

    /**
     * Returns a description of the user's client application that has added most of this kind, or
     * an empty string if none is known.
     */
    synchronized String describe(Kind kind, String user, long nowMs) {
        return clients.describe(kind.name(), user, nowMs);
    }

    /** Returns the application that {@link #describe} describes. */
    synchronized Optional<Suspect> suspect(Kind kind, String user, long nowMs) {
        return clients.suspect(kind.name(), user, nowMs);
    }

    /** Removes the counts that have expired. */
    public synchronized void sweep(long nowMs) {
        clients.sweep(nowMs);
    }
}
