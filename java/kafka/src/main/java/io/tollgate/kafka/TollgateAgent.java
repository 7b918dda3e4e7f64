package io.tollgate.kafka;

import io.tollgate.kafka.hooks.HookTransformer;
import io.tollgate.kafka.hooks.StartCheck;
import io.tollgate.kafka.log.AgentLog;
import java.lang.instrument.Instrumentation;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Starts the agent, after {@code Launcher} has checked the JVM. In a JVM that runs no broker it
 * only makes the quota's name known to kafka-configs, so it may stand in {@code KAFKA_OPTS}.
 */
public final class TollgateAgent {
    private static final AtomicBoolean STARTED = new AtomicBoolean();

    private TollgateAgent() {}

    /**
     * Runs before the broker's main, once for each {@code -javaagent} that names a Tollgate jar. It
     * throws nothing, or the JVM would not start.
     */
    public static void premain(String arguments, Instrumentation instrumentation) {
        if (STARTED.getAndSet(true)) {
            return;
        }
        try {
            HookTransformer.install(instrumentation);
        } catch (Throwable e) {
            AgentLog.disabled(e.toString());
        }
    }

    /**
     * Runs after {@link #premain}, and returns the line that says why the broker must not start, or
     * null. It throws nothing.
     *
     * @param disks the broker's {@code log.dirs}, or an empty list if they are unknown
     */
    public static String objection(List<Path> disks, Map<String, ?> properties) {
        try {
            String line = StartCheck.objection(disks, properties);
            return line == null ? null : AgentLog.oneLine(line);
        } catch (Throwable e) {
            AgentLog.error("Tollgate cannot tell whether this broker depends on it. Please report this error", e);
            return null;
        }
    }
}
