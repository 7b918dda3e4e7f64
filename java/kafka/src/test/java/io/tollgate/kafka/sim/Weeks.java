package io.tollgate.kafka.sim;

import java.util.List;
import java.util.Random;

/**
 * Two weeks of a load that a seed draws, and the state that it leaves by a plain sum. Nothing here
 * comes from the agent. Times are in ticks of two minutes, and amounts are fractions of the limit.
 *
 * @param ofIds whether the load brings transactional IDs. Otherwise it brings entries, whose
 *     index in the heap is the state
 * @param swing how far the daily curve leaves its mean
 * @param weekend the rate on two days of seven, as a fraction of that on the others
 * @param ramps whether the rate grows from nothing all through the weeks
 * @param fixed when the load ends
 * @param base the state of other clients, who have been steady for long
 * @param peak the maximum of the state that there would be without the agent
 */
record Weeks(
        boolean ofIds,
        int expiration,
        Rhythm rhythm,
        double swing,
        int jobPeriod,
        int jobLength,
        double weekend,
        boolean ramps,
        int phase,
        int begin,
        int fixed,
        List<Integer> restarts,
        double base,
        double peak) {
    static final long TICK_MS = 120_000;
    static final int HOUR = 30;
    static final int DAY = 24 * HOUR;
    static final int TICKS = 14 * DAY;

    private static final int[] JOB_HOURS = {1, 2, 3, 5, 6, 8, 12, 24, 24, 48, 168};
    private static final int RESTART_TICKS = 3;

    enum Rhythm {
        STEADY,
        DAILY_CURVE,
        OFFICE_HOURS,
        JOB
    }

    static Weeks draw(Random random) {
        boolean ofIds = random.nextBoolean();
        int days = random.nextInt(5) == 0 ? random.nextInt(1, 8) : ofIds ? 7 : 1;
        Rhythm rhythm = Rhythm.values()[random.nextInt(Rhythm.values().length)];
        int jobPeriod = HOUR * JOB_HOURS[random.nextInt(JOB_HOURS.length)];
        // The fastest steady flood takes three hours.
        double highest = rhythm == Rhythm.STEADY ? 8 * days : 3;
        double peak = switch (random.nextInt(3)) {
            case 0 -> random.nextDouble(0.4, 2.0 / 3);
            case 1 -> random.nextDouble(2.0 / 3, 1.3);
            default -> Math.pow(highest, random.nextDouble());
        };
        return new Weeks(
                ofIds,
                days * DAY,
                rhythm,
                random.nextDouble(0.2, 1),
                jobPeriod,
                random.nextInt(HOUR / 2, Math.min(jobPeriod, 6 * HOUR)),
                random.nextInt(3) == 0 ? random.nextInt(3) / 4.0 : 1,
                random.nextInt(5) == 0,
                random.nextInt(7 * DAY),
                random.nextInt(3 * DAY),
                random.nextInt(4) == 0 ? random.nextInt(4 * DAY, 10 * DAY) : TICKS,
                random.ints(random.nextInt(4), 0, TICKS).boxed().toList(),
                random.nextBoolean() ? 0 : random.nextDouble(0.35),
                peak);
    }

    boolean isSteady() {
        return rhythm == Rhythm.STEADY && weekend == 1 && !ramps;
    }

    /** Then the broker leads nothing yet, and so its coordinator is empty. */
    boolean isRestarting(int tick) {
        for (int restart : restarts) {
            if (tick >= restart && tick < restart + RESTART_TICKS) {
                return true;
            }
        }
        return false;
    }

    /** The state at each tick. The peak is that of a load that nobody fixes. */
    double[] levels() {
        double[] added = new double[TICKS + 1];
        for (int tick = 0; tick < TICKS; tick++) {
            added[tick + 1] = added[tick] + rate(tick);
        }
        double max = Double.MIN_NORMAL;
        for (int tick = 0; tick < TICKS; tick++) {
            max = Math.max(max, kept(added, tick, TICKS));
        }
        double[] levels = new double[TICKS];
        for (int tick = 0; tick < TICKS; tick++) {
            double ofOthers = base * (tick + 1 - oldestKept(tick)) / (expiration + checkInterval());
            levels[tick] = ofOthers + (peak - base) * kept(added, tick, fixed) / max;
        }
        return levels;
    }

    private double kept(double[] added, int tick, int end) {
        return added[Math.min(end, tick + 1)] - added[Math.min(end, Math.max(0, oldestKept(tick)))];
    }

    private int oldestKept(int tick) {
        return tick - tick % checkInterval() - expiration;
    }

    /** Returns the ticks between two of Kafka's checks for expired state. */
    private int checkInterval() {
        return ofIds ? HOUR : HOUR / 6;
    }

    private double rate(int tick) {
        if (tick < begin || isRestarting(tick)) {
            return 0;
        }
        int time = tick + phase;
        double ofHour = switch (rhythm) {
            case STEADY -> 1;
            case DAILY_CURVE -> 1 + swing * Math.sin(2 * Math.PI * time / DAY);
            case OFFICE_HOURS -> time % DAY < 9 * HOUR ? 1 : 0.05;
            case JOB -> time % jobPeriod < jobLength ? 1 : 0;
        };
        double ofDay = time / DAY % 7 < 5 ? 1 : weekend;
        return ofHour * ofDay * (ramps ? tick - begin : 1);
    }
}
