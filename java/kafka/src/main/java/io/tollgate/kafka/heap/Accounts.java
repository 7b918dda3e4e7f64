package io.tollgate.kafka.heap;

import java.util.stream.Stream;

/**
 * Who added what, in one {@link Admission} for each kind of state. Its window is the time for which
 * that state stays: entries until they are idle, open transactions until they time out,
 * transactional IDs for days, and sensors for a quota's window. Only the {@link Refuser} changes
 * them.
 */
record Accounts(Admission entries, Admission transactions, Admission transactionalIds, Admission sensors) {
    Accounts() {
        this(new Admission(), new Admission(), new Admission(), new Admission());
    }

    void sweep(Policy policy, long nowMs) {
        entries.sweep(policy.windowMs(), nowMs);
        transactions.sweep(policy.kafka().transactionMs(), nowMs);
        transactionalIds.sweep(policy.kafka().transactionalIdMs(), nowMs);
        sensors.sweep(policy.kafka().quotaWindowMs(), nowMs);
    }

    long withoutAccount() {
        return Stream.of(entries, transactions, transactionalIds, sensors)
                .mapToLong(Admission::withoutAccount)
                .sum();
    }
}
