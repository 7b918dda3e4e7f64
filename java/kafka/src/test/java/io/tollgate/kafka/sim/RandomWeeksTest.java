package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.explain.pressure.Gauge;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.wiring.BudgetProbe;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gauge and forecast raise the right alerts in ordinary {@link Weeks}. The system properties
 * weeks.seed and weeks.seeds choose other weeks, as {@code make test-weeks} does.
 */
class RandomWeeksTest {
    private static final long HEAP_BYTES = 6L << 30;
    private static final Map<String, Integer> COUNTS = new TreeMap<>();
    private static int excused;

    private final Alerts alerts = new Alerts();

    static LongStream seeds() {
        long first = Long.getLong("weeks.seed", 1);
        return LongStream.range(first, first + Long.getLong("weeks.seeds", 40));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void an_alert_comes_before_each_harm_and_none_for_a_harmless_load(long seed) {
        Weeks weeks = Weeks.draw(Simulation.randomOf(seed));
        long expirationMs = weeks.expiration() * Weeks.TICK_MS;
        try (Lines lines = new Lines();
                SimulatedBroker broker = new SimulatedBroker(
                        new FakeMachine(HEAP_BYTES, () -> seed),
                        Simulation.settings(Map.of(
                                "producer.id.expiration.ms",
                                "" + expirationMs,
                                "transactional.id.expiration.ms",
                                "" + expirationMs)))) {
            // The forecast must not go by the expiration of the first log, which with KRaft is the
            // metadata log.
            broker.addPartition("__cluster_metadata", 1);
            check(weeks, runUntilHarm(weeks, broker), lines);
        } catch (AssertionError e) {
            throw new AssertionError(
                    "%s.%nRepeat it with make test-weeks SEED=%d SEEDS=1%n%s".formatted(e.getMessage(), seed, weeks),
                    e);
        }
    }

    /** @return the tick at which the state reaches its limit, or the end of the weeks */
    private int runUntilHarm(Weeks weeks, SimulatedBroker broker) {
        long limitBytes = HEAP_BYTES / 2;
        double[] levels = weeks.levels();
        int tick = 0;
        for (; tick < Weeks.TICKS && levels[tick] < 1; tick++) {
            if (weeks.restarts().contains(tick)) {
                broker.restart();
            }
            BudgetProbe probe = broker.probe();
            long bytes = weeks.ofIds() && weeks.isRestarting(tick) ? 0 : (long) (levels[tick] * limitBytes);
            if (weeks.ofIds()) {
                Kind ids = Kind.TRANSACTIONAL_IDS;
                probe.usage().add(ids, bytes - probe.usage().current(ids));
            } else {
                probe.pretendIndex(bytes);
            }
            Plan plan = probe.planner().renew();
            probe.forecaster().tick(plan, tick * Weeks.TICK_MS);
            alerts.evaluate(tick, Gauge.of(plan).percent(), probe.forecaster().nextStepInSeconds());
        }
        return tick;
    }

    private void check(Weeks weeks, int end, Lines lines) {
        boolean harms = end < Weeks.TICKS;
        boolean isLow = weeks.peak() < 2.0 / 3 && !weeks.ramps();
        String load = harms ? "reaches the limit" : isLow ? "repeats below two thirds" : "other";
        long leaks = leaks(weeks.levels(), end, alerts.first);
        COUNTS.merge(load + ", alerts: " + alerts.notifications, 1, Integer::sum);
        excused += alerts.notifications > 2 ? 1 : 0;

        assertTrue(alerts.notifications <= 2 * leaks, alerts.notifications + " alerts for " + leaks + " leaks");
        if (isLow) {
            assertEquals(0, alerts.notifications, "alerts for a harmless load");
            assertFalse(lines.soFar().toString().contains("Tollgate expects"), "a warning of a harmless load");
        }
        if (harms) {
            assertTrue(alerts.fires(), "no alert fires at the harm");
            double left = (double) (end - alerts.since) / (end - weeks.begin());
            assertTrue(!weeks.isSteady() || left >= 0.25, "only " + left + " of the time was left");
        } else if (weeks.fixed() + weeks.expiration() + Weeks.DAY < end) {
            assertFalse(alerts.fires(), "an alert outlasts the leak's state");
        }
    }

    /**
     * A leak is over when its state drains to under 40 %, or has been under 70 % for three days.
     * If it comes back, as after a weekend, it may alert again. The counts show how often it does.
     *
     * <p>A leak normally begins when the state exceeds two thirds. But the forecast also reports
     * growth below that, if it has lasted for 60 hours. So the first alert begins a leak, too,
     * unless the state is still under 40 %, where a leak would count as over at once.
     *
     * @param firstAlert the tick of the first alert
     */
    private static long leaks(double[] levels, int end, int firstAlert) {
        int leaks = 0;
        int overAt = 0;
        for (int tick = 0; tick < end; tick++) {
            boolean begins = tick >= overAt && levels[tick] > (tick == firstAlert ? 0.4 : 2.0 / 3);
            leaks += begins ? 1 : 0;
            if (begins || levels[tick] >= 0.7) {
                overAt = tick + 3 * Weeks.DAY;
            } else if (levels[tick] < 0.4) {
                overAt = tick;
            }
        }
        return Math.max(1, leaks);
    }

    @AfterAll
    static void few_leaks_come_back() {
        COUNTS.forEach((what, runs) -> System.out.printf("%5d runs: %s%n", runs, what));
        assertTrue(excused <= 2 + seeds().count() / 25, excused + " runs had over two alerts");
    }
}
