package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Gauge;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Projection.Forecast;
import io.tollgate.kafka.log.AgentLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Warns that the broker is expected to begin a harmful <i>step</i>: evicting idle entries, or
 * refusing new producers. Each step gets three warnings: when it first comes within three days, a
 * day, and an hour. Not thread-safe.
 */
final class ForecastLog {
    private static final long HOUR_MS = 3_600_000;
    private static final List<Long> WARNING_TIMES_MS = List.of(72 * HOUR_MS, 24 * HOUR_MS, HOUR_MS);
    /**
     * The time after which a step's three warnings start over, if that step was not predicted
     * meanwhile. In milliseconds.
     */
    private static final long QUIET_MS = 24 * HOUR_MS;

    /**
     * The progress of the warnings about one step.
     *
     * @param warnings how many of the three warnings are used up
     * @param seenMs the time of the latest forecast of that step
     */
    private record Logged(long warnings, long seenMs) {}

    private final HeapDiagnostics diagnostics;
    /** The progress of the warnings, by the step's number. */
    private final Map<Integer, Logged> logged = new HashMap<>();

    ForecastLog(HeapDiagnostics diagnostics) {
        this.diagnostics = diagnostics;
    }

    void report(Forecast forecast, Plan plan, long nowMs) {
        long warnings =
                WARNING_TIMES_MS.stream().filter(ms -> forecast.inMs() < ms).count();
        Logged before = logged.get(forecast.step());
        long warningsBefore = before == null || nowMs - before.seenMs >= QUIET_MS ? 0 : before.warnings;
        logged.put(forecast.step(), new Logged(Math.max(warnings, warningsBefore), nowMs));
        if (warnings > warningsBefore) {
            AgentLog.warn(line(forecast, plan));
        }
    }

    private String line(Forecast forecast, Plan plan) {
        boolean enforces = plan.policy().allows(Capability.REFUSE);
        String who = enforces ? "to " : "that mode enforce would ";
        String harm = forecast.step() == 1 ? "forget idle producers" : "refuse new producers";
        String risk = forecast.step() == 1 ? "Late retries can write duplicates " : "Messages can fail ";
        String when = forecast.inMs() < 1_000 ? "any moment now" : "in about " + StepMessages.time(forecast.inMs());
        String rate = StepMessages.megabytes((long) (forecast.bytesPerMs() * HOUR_MS));
        return "Tollgate expects " + who + harm + ": "
                + StepMessages.gauge(Gauge.of(plan).percent()) + ", and "
                + StepMessages.nameOf(forecast.kind()) + " grow by " + rate + " per hour. "
                + (enforces ? risk : "That would begin ") + when + ". "
                + diagnostics.origin(forecast, plan.policy()) + " " + diagnostics.fix(forecast.kind());
    }
}
