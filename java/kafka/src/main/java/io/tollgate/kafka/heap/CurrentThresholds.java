package io.tollgate.kafka.heap;

/** The {@link Thresholds} in force. Any thread reads them without a lock. */
final class CurrentThresholds {
    private volatile Thresholds thresholds = Thresholds.OFF;

    Thresholds get() {
        return thresholds;
    }

    Policy policy() {
        return thresholds.policy();
    }

    /** New settings hold at once, before the next tick. */
    synchronized void use(Policy policy) {
        thresholds = thresholds.with(policy);
    }

    /** The settings may have changed during the tick, and the new ones stay. */
    synchronized void publish(Thresholds ofTick) {
        thresholds = ofTick.with(policy());
    }
}
