package io.tollgate.kafka.hooks;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.wiring.BudgetProbe;
import java.util.function.LongUnaryOperator;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FaultHandlerTest {
    public static final class Doubler implements LongUnaryOperator {
        public Doubler() {}

        @Override
        public long applyAsLong(long number) {
            return 2 * number;
        }
    }

    private static final class FailingAdvice {
        @Advice.OnMethodEnter(suppress = Throwable.class)
        static int enter() {
            return Integer.parseInt("no number");
        }

        @Advice.OnMethodExit(suppress = Throwable.class)
        static void exit() {
            throw new OutOfMemoryError();
        }
    }

    private final BudgetProbe budget = new BudgetProbe(Runtimes.fresh().budget);
    private final Lines lines = new Lines();

    @AfterEach
    void close() {
        lines.close();
    }

    private static LongUnaryOperator hookedBelow(ClassLoader parent) throws ReflectiveOperationException {
        Class<? extends LongUnaryOperator> hooked = new ByteBuddy()
                .redefine(Doubler.class)
                .visit(FaultHandler.around(FailingAdvice.class)
                        .on(isConstructor().or(named("applyAsLong"))))
                .make()
                .load(parent, ClassLoadingStrategy.Default.CHILD_FIRST)
                .getLoaded();
        return hooked.getConstructor().newInstance();
    }

    @Test
    void each_error_of_an_advice_is_counted_and_the_first_is_logged() throws Exception {
        assertEquals(42, hookedBelow(getClass().getClassLoader()).applyAsLong(21));
        assertEquals(4, budget.faults());
        assertEquals(
                1,
                lines.soFar().stream()
                        .filter(line -> line.startsWith("Tollgate internal error"))
                        .count());
    }

    @Test
    void the_hooked_code_runs_even_if_the_error_cannot_be_counted() throws Exception {
        assertEquals(42, hookedBelow(ClassLoader.getPlatformClassLoader()).applyAsLong(21));
        assertEquals(0, budget.faults());
    }
}
