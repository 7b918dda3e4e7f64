package io.tollgate.kafka.admit;

import io.tollgate.kafka.admit.heap.BudgetMember;
import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.Version;

/**
 * Reports the agent's status in JMX and in the broker's log, for both {@link Guard} and
 * {@link PackingGuard}.
 */
final class Status {
    private final CurrentMode mode;
    /** The mode that all parts of the agent follow. During a change, it is still the old one. */
    private volatile Mode reported;

    /**
     * Adds the JMX attributes that show the agent's mode, its version, its number of internal
     * errors, and which of its optional components are off.
     */
    Status(Context context, BudgetMember heap, Parts parts) {
        this.mode = context.mode();
        this.reported = mode.get();
        Beans beans = context.beans();
        beans.attribute("Faults", () -> context.faults().count() + heap.faults());
        beans.attribute("PartsOff", parts::countThoseOff);
        beans.attribute("PartsOffNames", parts::namesOfThoseOff);
        beans.attribute("Mode", () -> reported.word());
        beans.attribute("Version", () -> Version.NUMBER);
        beans.attribute("Commit", () -> Version.COMMIT);
    }

    /**
     * Switches the agent to a mode. JMX and the log show a new mode last, because operators take
     * that as the sign that the old mode's refusals have ended.
     *
     * @param changeParts applies the new settings to the parts that keep a copy of the mode
     */
    void change(Mode next, Runnable changeParts) {
        mode.set(next);
        changeParts.run();
        if (next != reported) {
            reported = next;
            AgentLog.notice("Tollgate mode changed to " + next.word() + " (" + Setting.MODE.key + ")");
        }
    }
}
