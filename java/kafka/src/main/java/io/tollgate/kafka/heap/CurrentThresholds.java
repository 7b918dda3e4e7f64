package io.tollgate.kafka.heap;

/** The {@link Thresholds} in force. Any thread reads them without a lock. */
final class CurrentThresholds {
    private volatile Thresholds thresholds = Thresholds.OFF;

    private volatile Thresholds ofLoads = Thresholds.OFF;

    /** See {@link Policy#forLoads}. */
    void useForLoads(Policy policy) {
        ofLoads = Thresholds.OFF.with(policy);
    }

    /** @param hasPacked whether the broker has packed before */
    Thresholds forLoad(boolean hasPacked) {
        Thresholds inForce = thresholds;
        return hasPacked && !inForce.policy().enforces() ? ofLoads : inForce;
    }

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
