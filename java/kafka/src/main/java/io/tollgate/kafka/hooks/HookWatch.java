package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.log.AgentLog;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;

/**
 * Says when another tool takes the agent's hooks out of {@code KafkaApis} in a running broker, and
 * when they are back.
 *
 * <p>The agent hooks the class again each time it is changed. But the JVM asks the tools one after
 * the other, in the order in which they were loaded. One that came after the agent can return the
 * class without hooks, as Arthas' {@code retransform} does, until it is told to undo that.
 */
final class HookWatch {
    private static final int LOOK_EVERY_MS = 1_000;
    /** The JVM does not tell when a change is complete. That can take long on a busy machine. */
    private static final long LOOK_FOR_NS = 30_000_000_000L;

    private boolean isLooking;
    private long changedNs;
    private boolean isLost;

    /** KafkaApis is being changed. */
    synchronized void changed() {
        changedNs = System.nanoTime();
        if (!isLooking) {
            Thread thread = new Thread(this::look, "tollgate-hook-watch");
            thread.setDaemon(true);
            try {
                thread.start();
                isLooking = true;
            } catch (OutOfMemoryError noThread) {
                giveUp(noThread);
            }
        }
    }

    private synchronized boolean mustLook() {
        isLooking = System.nanoTime() - changedNs < LOOK_FOR_NS;
        return isLooking;
    }

    private void look() {
        Parts parts = InstalledAgent.features().parts;
        try {
            while (mustLook()) {
                Thread.sleep(LOOK_EVERY_MS);
                boolean isLostNow = !isHooked();
                if (isLostNow && !isLost) {
                    parts.report(Misfit.REPLACED_HOOKS, "another tool has replaced kafka.server.KafkaApis");
                } else if (!isLostNow && isLost) {
                    parts.withdraw(Misfit.REPLACED_HOOKS);
                    AgentLog.notice("Tollgate guards this broker again: its hooks are back in kafka.server.KafkaApis");
                }
                isLost = isLostNow;
            }
        } catch (Throwable e) {
            giveUp(e);
        }
    }

    /**
     * Whether KafkaApis still calls the agent. The probe passes no request, so Kafka's own code
     * fails at its first line if it runs.
     */
    private static boolean isHooked() throws ReflectiveOperationException {
        for (Object apis : InstalledAgent.runtime().guards.guardedApis()) {
            for (Method method : apis.getClass().getMethods()) {
                if (method.getName().equals(CompatibilityCheck.HANDLE_PRODUCE)) {
                    try {
                        method.invoke(apis, new Object[method.getParameterCount()]);
                    } catch (InvocationTargetException notHooked) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /** The next change is watched again. */
    private synchronized void giveUp(Throwable e) {
        isLooking = false;
        AgentLog.error(
                "Tollgate cannot tell whether it still guards this broker, after another tool has changed"
                        + " kafka.server.KafkaApis",
                e);
    }
}
