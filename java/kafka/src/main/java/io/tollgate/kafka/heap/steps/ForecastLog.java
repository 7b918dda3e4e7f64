package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Projection.Forecast;
import io.tollgate.kafka.log.AgentLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Writes a line when a step first comes within three days, a day and an hour. Not thread-safe. */
final class ForecastLog {
    private static final long HOUR_MS = 3_600_000;
    private static final List<Long> MARKS_MS = List.of(72 * HOUR_MS, 24 * HOUR_MS, HOUR_MS);
    /** If a step was not in sight for so long, the next growth is news again. */
    private static final long QUIET_MS = 24 * HOUR_MS;

    /** @param marks how many of them the latest line had passed */
    private record Told(long marks, long seenMs) {}

    private final Situation situation;
    /** By step. */
    private final Map<Integer, Told> told = new HashMap<>();

    ForecastLog(Situation situation) {
        this.situation = situation;
    }

    void report(Forecast forecast, Plan plan, long nowMs) {
        long marks = MARKS_MS.stream().filter(ms -> forecast.inMs() < ms).count();
        Told before = told.get(forecast.step());
        long toldMarks = before == null || nowMs - before.seenMs >= QUIET_MS ? 0 : before.marks;
        told.put(forecast.step(), new Told(Math.max(marks, toldMarks), nowMs));
        if (marks > toldMarks) {
            AgentLog.warn(line(forecast, plan));
        }
    }

    private String line(Forecast forecast, Plan plan) {
        boolean enforces = plan.policy().allows(Capability.REFUSE);
        String who = enforces ? "to " : "that mode enforce would ";
        String harm = forecast.step() == 1 ? "forget idle producers" : "refuse new producers";
        String risk = forecast.step() == 1 ? "Late retries can write duplicates " : "Messages can fail ";
        String when = forecast.inMs() < 1_000 ? "any moment now" : "in about " + StepMessages.time(forecast.inMs());
        String pace = StepMessages.megabytes((long) (forecast.bytesPerMs() * HOUR_MS));
        return "Tollgate expects " + who + harm + ": "
                + StepMessages.gauge(plan.gauge().percent()) + ", and "
                + StepMessages.nameOf(forecast.kind()) + " grow by " + pace + " per hour. "
                + (enforces ? risk : "That would begin ") + when + ". "
                + situation.origin(forecast, plan.policy()) + " " + situation.fix(forecast.kind());
    }
}
