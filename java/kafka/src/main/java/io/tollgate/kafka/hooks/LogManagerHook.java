package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;

import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.matcher.ElementMatcher;

/** Gives the agent a broker's settings before its logs load. Only ZooKeeper needs that. */
final class LogManagerHook implements Hook {
    private static final ElementMatcher<MethodDescription> CREATE =
            named("apply").and(takesArgument(0, named("kafka.server.KafkaConfig")));

    @Override
    public List<String> owners() {
        return List.of("kafka.log.LogManager$");
    }

    @Override
    public boolean isNeeded(boolean hasZooKeeper) {
        return hasZooKeeper;
    }

    @Override
    public boolean isIn(KafkaClassFile owner) {
        return !owner.methods(CREATE).isEmpty();
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) {
        return List.of(FaultHandler.around(CreateAdvice.class).on(CREATE));
    }

    private static final class CreateAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(@Advice.Argument(0) Object config) {
            HeapCallbacks.logsWillLoad(config);
        }
    }
}
