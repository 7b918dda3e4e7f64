package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.Tickets.Slot;
import java.util.function.Supplier;

/**
 * Counts verifications and open transactions as they come. Neither can be packed, and one request
 * can bring hundreds, so the next tick would be too late.
 */
public final class LogTransactions {
    private final Supplier<Policy> policy;
    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Packer packer;
    private final Refuser refuser;
    private final Runnable wakeBudget;

    LogTransactions(
            Supplier<Policy> policy, Jvm jvm, TrackedLogs logs, Packer packer, Refuser refuser, Runnable wakeBudget) {
        this.policy = policy;
        this.jvm = jvm;
        this.logs = logs;
        this.packer = packer;
        this.refuser = refuser;
        this.wakeBudget = wakeBudget;
    }

    /**
     * A transactional batch needs a verification. Kafka holds the log's lock.
     *
     * @param isNew false if an earlier request has left it
     */
    public void verifies(Object manager, long producerId, boolean isNew) {
        Policy current = policy.get();
        TrackedLog log = logs.ifOpen(manager);
        if (log == null || !current.isOn()) {
            return;
        }
        if (!isNew) {
            log.reverified(producerId, jvm.nowMs());
        }
        // A producer with an entry has paid for this partition, however many transactions follow.
        Slot tickets = isNew ? refuser.tickets(producerId) : null;
        if (tickets != null && !log.state().producers().containsKey(producerId)) {
            refuser.addVerification(current, tickets, jvm.nowMs());
        }
        count(current, log);
    }

    /** A transaction has begun in a log. Kafka holds its lock, unless it is still loading it. */
    public void began(Object manager) {
        Policy current = policy.get();
        TrackedLog log = logs.ifOpen(manager);
        if (log != null && current.isOn()) {
            count(current, log);
        }
    }

    private void count(Policy current, TrackedLog log) {
        log.count();
        refuser.checkOpenings(current);
        if (current.enforces() && packer.isDue(current.limits())) {
            wakeBudget.run();
        }
    }
}
