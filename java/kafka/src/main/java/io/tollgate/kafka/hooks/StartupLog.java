package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.config.UserRoom;
import io.tollgate.kafka.explain.pressure.StepMessages;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Version;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.Set;

/**
 * Logs whether the agent guards a broker, and which of the agent's settings are invalid.
 *
 * @param node the text that identifies the broker in a log line, such as "; node.id = 2". The text
 *     is empty for the first broker of the JVM
 */
record StartupLog(HeapBudget budget, String node) {
    StartupLog withNodeId(Object id) {
        return new StartupLog(budget, "; node.id = " + id);
    }

    /**
     * Logs that the agent guards the broker, unless an invalid setting disables quotas. Also logs
     * any invalid settings.
     *
     * @param hasBudget whether the heap budget runs on this broker
     */
    void guarded(Settings settings, String jmxName, boolean hasBudget) {
        if (settings.hasQuotas()) {
            String details = node.isEmpty() ? ", " + budget : node + ", JMX " + jmxName;
            AgentLog.notice("Tollgate guards this broker: " + settings + details + version());
        }
        reportWrong(settings, hasBudget);
    }

    void guardedWithoutEngine(Settings settings, Throwable why) {
        String whatGoesOn = StepMessages.withoutEngine(allowed(settings, true), budget + version());
        AgentLog.withoutEngine(why.getMessage() + node, whatGoesOn);
        reportWrong(settings, true);
    }

    void off(Settings settings) {
        AgentLog.notice("Tollgate is off: " + Setting.MODE.key + " = off" + node);
        reportWrong(settings, false);
    }

    void disabled(Throwable why) {
        AgentLog.disabled(reason(why) + node);
    }

    void staysOff(Throwable why) {
        AgentLog.error("Tollgate stays off: " + reason(why) + node, null);
    }

    void warnIfMemoryIsShort(Settings settings) {
        try {
            UserRoom.warnIfShort(settings);
        } catch (Throwable e) {
            AgentLog.error("Tollgate cannot tell how many users its memory holds. Please report this error", e);
        }
    }

    private void reportWrong(Settings settings, boolean hasBudget) {
        String wrong = settings.whatIsWrong() + node;
        if (!settings.hasQuotas()) {
            AgentLog.withoutQuotas(wrong, whatGoesOn(settings, hasBudget));
        } else if (settings.hasWrongHeapValue()) {
            AgentLog.withDefaults(wrong);
        }
    }

    private String whatGoesOn(Settings settings, boolean hasBudget) {
        if (allowed(settings, hasBudget).contains(Capability.PACK)) {
            return "The heap stays protected (" + budget + ")";
        }
        return "Producer state can fill the heap (mode " + settings.mode().word() + ")";
    }

    private Set<Capability> allowed(Settings settings, boolean hasBudget) {
        return Capability.allowed(Conditions.of(settings, budget.parts(), hasBudget, false), Phase.RUNNING);
    }

    private static String version() {
        return ", version " + Version.NUMBER + Version.AFTER_NUMBER;
    }

    private static String reason(Throwable e) {
        return e instanceof Settings.Refused || e instanceof RuntimeException && e.getMessage() != null
                ? e.getMessage()
                : e.toString();
    }
}
