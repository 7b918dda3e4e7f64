package io.tollgate.kafka.admit;

import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.ThrottleLog;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Says what a higher quota brings a user who was just throttled. It is less than an operator
 * expects: the new quota begins with the tokens that were left, and an address gets only a part of
 * the reserve.
 *
 * <p>Bounded: {@value ThrottleLog#LINES} lines for each change.
 */
final class RaiseLog {
    /** No more are counted. A quota that lets so many pass at once needs no explanation. */
    private static final int PLENTY = 10_000;

    private final LongSupplier clock;
    private final ProducerIdQuota quota;
    private final ThrottleLog throttles;
    private final Faults faults;

    RaiseLog(Context context, ProducerIdQuota quota, ThrottleLog throttles) {
        this.clock = context.clock();
        this.quota = quota;
        this.throttles = throttles;
        this.faults = context.faults();
    }

    /** The quota of some users has risen to {@code perHour}. Throws nothing. */
    void raised(Predicate<String> users, double perHour) {
        try {
            throttles.recentUsers().filter(users).limit(ThrottleLog.LINES).forEach(user -> log(user, perHour));
        } catch (Throwable e) {
            faults.add(e);
        }
    }

    private void log(String user, double perHour) {
        int atOnce = quota.atOnce(user, PLENTY, clock.getAsLong());
        if (atOnce < PLENTY) {
            AgentLog.info("Tollgate quota raised: the busiest address of user " + user + " gets about " + atOnce
                    + " new producer IDs at once, and then up to " + AgentLog.plain(perHour)
                    + " per hour. If more producers wait, raise it further");
        }
    }
}
