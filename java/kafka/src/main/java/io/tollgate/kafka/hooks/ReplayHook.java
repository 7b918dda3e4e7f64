package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.returns;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import net.bytebuddy.matcher.ElementMatcher;

/**
 * Lets Kafka replay a large segment in slices ({@code SlicedRecords}). It replays one if no
 * snapshot is recent enough: at a start, and when a follower truncates its log.
 */
final class ReplayHook implements Hook {
    private static final ElementMatcher<MethodDescription> REPLAY = named("loadProducersFromRecords")
            .and(takesArguments(2))
            .and(takesArgument(0, named(ProducerStateHook.MANAGER)))
            .and(takesArgument(1, type -> type.isInterface() && type.getName().endsWith(".Records")))
            .and(returns(void.class));

    /** Marks the advice's parameter for Kafka's interface Records. */
    @Retention(RetentionPolicy.RUNTIME)
    private @interface RecordsType {}

    @Override
    public List<String> owners() {
        return List.of(LogHook.SINCE_4_1, "kafka.log.UnifiedLog$");
    }

    @Override
    public boolean isIn(KafkaClassFile owner) {
        return !owner.methods(REPLAY).isEmpty();
    }

    @Override
    public List<AsmVisitorWrapper> advice(KafkaClassFile owner) {
        return owner.methods(REPLAY).stream()
                .<AsmVisitorWrapper>map(replay -> Advice.withCustomMapping()
                        .bind(
                                RecordsType.class,
                                replay.getParameters().get(1).getType().asErasure())
                        .to(ReplayAdvice.class)
                        .withExceptionHandler(FaultHandler.INSTANCE)
                        .on(method -> method.equals(replay)))
                .toList();
    }

    /** Kafka's code runs again while the advice at its end returns true. */
    private static final class ReplayAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static void enter(
                @Advice.Argument(0) Object manager,
                @Advice.Argument(value = 1, readOnly = false, typing = Assigner.Typing.DYNAMIC) Object records,
                @RecordsType Class<?> type)
                throws ReflectiveOperationException {
            records = HeapCallbacks.willReplay(manager, records, type);
        }

        @Advice.OnMethodExit(repeatOn = Advice.OnNonDefaultValue.class)
        static boolean exit(@Advice.Argument(1) Object records) {
            return HeapCallbacks.hasReplayed(records);
        }
    }
}
