package io.tollgate.measure;

import static net.bytebuddy.matcher.ElementMatchers.named;

import java.lang.instrument.Instrumentation;
import javax.management.JMException;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;

/**
 * A second agent in a broker. It hands each log to {@link LogProbe}, with the time of its load, and
 * the broker to {@link CoordinatorProbe}.
 */
public final class ProbeAgent {
    private ProbeAgent() {}

    public static void premain(String ignored, Instrumentation instrumentation) {
        new AgentBuilder.Default()
                .disableClassFormatChanges()
                .type(named("org.apache.kafka.storage.internals.log.UnifiedLog"))
                .transform((log, type, loader, module, domain) ->
                        log.visit(Advice.to(Loading.class).on(named("create"))))
                .type(named("kafka.server.BrokerServer"))
                .transform((broker, type, loader, module, domain) ->
                        broker.visit(Advice.to(Starting.class).on(named("startup"))))
                .type(named("io.tollgate.kafka.keep.disk.StoreFiles"))
                .transform((files, type, loader, module, domain) ->
                        files.visit(Advice.to(Tidying.class).on(named("tidy"))))
                .installOn(instrumentation);
    }

    private static final class Starting {
        @Advice.OnMethodEnter
        static void enter(@Advice.This Object broker) throws JMException {
            CoordinatorProbe.started(broker);
        }
    }

    /** Times the store's sweeps and merges. Their thread ends with them, so no stopwatch sees it. */
    private static final class Tidying {
        @Advice.OnMethodEnter
        static Took enter() {
            return Took.now();
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter Took start) {
            LogProbe.tidied(Took.since(start));
        }
    }

    private static final class Loading {
        @Advice.OnMethodEnter
        static Took enter() {
            return Took.now();
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter Took start, @Advice.Return Object log) {
            LogProbe.loaded(log, Took.since(start));
        }
    }
}
