package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.explain.pressure.Projection.Forecast;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.log.AgentLog;
import java.util.List;

/**
 * Warns that the broker is expected to refuse new producers. It warns three times: when that first
 * comes within three days, a day, and an hour. Not thread-safe.
 */
final class ForecastLog {
    private static final long HOUR_MS = 3_600_000;
    private static final List<Long> WARNING_TIMES_MS = List.of(72 * HOUR_MS, 24 * HOUR_MS, HOUR_MS);
    /**
     * The time after which the three warnings start over, if no refusals were predicted meanwhile.
     * In milliseconds.
     */
    private static final long QUIET_MS = 24 * HOUR_MS;

    private final HeapDiagnostics diagnostics;
    /** How many of the three warnings are used up. */
    private long logged;

    /** The time of the latest forecast. */
    private long seenMs;

    ForecastLog(HeapDiagnostics diagnostics) {
        this.diagnostics = diagnostics;
    }

    void report(Forecast forecast, Plan plan, long nowMs) {
        long warnings =
                WARNING_TIMES_MS.stream().filter(ms -> forecast.inMs() < ms).count();
        long warningsBefore = nowMs - seenMs >= QUIET_MS ? 0 : logged;
        logged = Math.max(warnings, warningsBefore);
        seenMs = nowMs;
        if (warnings > warningsBefore) {
            AgentLog.warn(line(forecast, plan));
        }
    }

    private String line(Forecast forecast, Plan plan) {
        boolean enforces = plan.policy().allows(Capability.REFUSE);
        String who = enforces ? "to " : "that mode enforce would ";
        String when = forecast.inMs() < 1_000 ? "any moment now" : "in about " + StepMessages.time(forecast.inMs());
        String rate = StepMessages.megabytes((long) (forecast.bytesPerMs() * HOUR_MS));
        return "Tollgate expects " + who + "refuse new producers: producer state is "
                + StepMessages.gauge(forecast.gauge()) + "; "
                + StepMessages.nameOf(forecast.kind()) + " grow by " + rate + " per hour. "
                + (enforces ? "Messages can fail " : "That would be ") + when + ". "
                + diagnostics.origin(forecast) + " " + diagnostics.fix(forecast);
    }
}
