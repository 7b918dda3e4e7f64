package io.tollgate.kafka.sim;

/**
 * TollgateNearLimit and TollgateExpectsHarm of examples/prometheus/tollgate.rules.yml, in the ticks
 * of {@link Weeks}. {@link AlertsTest} compares it with those rules.
 */
final class Alerts {
    private static final int NEVER = Integer.MIN_VALUE / 2;
    private static final int HOLD = 3 * Weeks.DAY;

    /** How often either of the two has begun to fire. */
    int notifications;
    /** Since when at least one of them fires. */
    int since;
    /** The tick of the first notification. */
    int first = NEVER;

    private int lastAt70 = NEVER;
    private int lastAt40 = NEVER;
    private int lastForecast = NEVER;
    private int ticksInSight;
    private boolean nearLimit;
    private boolean expectsHarm;

    void evaluate(int tick, long percent, long nextStepSeconds) {
        lastAt70 = percent >= 70 ? tick : lastAt70;
        lastAt40 = percent >= 40 ? tick : lastAt40;
        ticksInSight = nextStepSeconds >= 0 && nextStepSeconds < 3 * 86_400 ? ticksInSight + 1 : 0;
        lastForecast = nextStepSeconds >= 0 ? tick : lastForecast;
        boolean isHigh = tick - lastAt40 < Weeks.HOUR / 2;
        boolean isNear = percent >= 70 || nearLimit && isHigh && tick - lastAt70 < HOLD;
        boolean goesOn = expectsHarm && (nextStepSeconds >= 0 || isNear || isHigh && tick - lastForecast < HOLD);
        boolean expects = ticksInSight > Weeks.HOUR / 6 || goesOn;

        if (!fires() && (isNear || expects)) {
            since = tick;
            first = notifications == 0 ? tick : first;
        }
        notifications += isNear && !nearLimit ? 1 : 0;
        notifications += expects && !expectsHarm ? 1 : 0;
        nearLimit = isNear;
        expectsHarm = expects;
    }

    boolean fires() {
        return nearLimit || expectsHarm;
    }
}
