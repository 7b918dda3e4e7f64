package io.tollgate.measure;

import static net.bytebuddy.matcher.ElementMatchers.named;

import java.lang.instrument.Instrumentation;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;

/** A second agent in a broker. It hands each log to {@link LogProbe}, with the time of its load. */
public final class ProbeAgent {
    private ProbeAgent() {}

    public static void premain(String ignored, Instrumentation instrumentation) {
        new AgentBuilder.Default()
                .disableClassFormatChanges()
                .type(named("org.apache.kafka.storage.internals.log.UnifiedLog"))
                .transform((log, type, loader, module, domain) ->
                        log.visit(Advice.to(Loading.class).on(named("create"))))
                .installOn(instrumentation);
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
