package io.tollgate.kafka;

import io.tollgate.kafka.hooks.HookTransformer;
import io.tollgate.kafka.log.AgentLog;
import java.lang.instrument.Instrumentation;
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
}
