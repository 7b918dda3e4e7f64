package io.tollgate.kafka.guard;

import io.tollgate.kafka.config.CurrentMode;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.BudgetMember;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.Version;

/** What each kind of guard says of itself, in JMX and in the log. */
final class Status {
    private Status() {}

    static void show(Context context, BudgetMember heap, Parts parts) {
        Beans beans = context.beans();
        beans.attribute("Faults", () -> context.faults().count() + heap.faults());
        beans.attribute("PartsOff", parts::countThoseOff);
        beans.attribute("PartsOffNames", parts::namesOfThoseOff);
        beans.attribute("Mode", () -> context.mode().get().word());
        beans.attribute("Version", () -> Version.NUMBER);
        beans.attribute("Commit", () -> Version.COMMIT);
    }

    static void changeMode(CurrentMode mode, Settings settings) {
        if (settings.mode() != mode.get()) {
            mode.set(settings.mode());
            AgentLog.notice("Tollgate mode changed to " + settings.mode().word() + " (" + Setting.MODE.key + ")");
        }
    }
}
