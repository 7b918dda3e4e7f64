package io.tollgate.measure;

import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Map;
import javax.management.ObjectName;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.matcher.ElementMatchers;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** A second agent in a broker. It times each call of Tollgate's hook for produce requests. */
public final class HookTimer implements HookTimerMBean {
    static final String BEAN = "io.tollgate.measure:type=HookTimer";
    public static final Recorder NANOS = new Recorder(60_000_000_000L, 3);

    private long cpuNanosBefore;

    public static void premain(String ignored, Instrumentation instrumentation) throws Exception {
        Class<?> callbacks = Class.forName("io.tollgate.kafka.hooks.BrokerCallbacks");
        byte[] timed = new ByteBuddy()
                .decorate(callbacks)
                .visit(Advice.to(Timing.class).on(ElementMatchers.named("interceptProduce")))
                .make()
                .getBytes();
        instrumentation.redefineClasses(new ClassDefinition(callbacks, timed));
        ManagementFactory.getPlatformMBeanServer().registerMBean(new HookTimer(), new ObjectName(BEAN));
    }

    private static final class Timing {
        @Advice.OnMethodEnter
        static long enter() {
            return System.nanoTime();
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter long start) {
            long nanos = System.nanoTime() - start;
            NANOS.recordValue(nanos);
        }
    }

    @Override
    public synchronized Map<String, Long> getInterval() {
        Histogram nanos = NANOS.getIntervalHistogram();
        long cpuNanos = requestThreadsCpuNanos();
        long used = cpuNanos - cpuNanosBefore;
        cpuNanosBefore = cpuNanos;
        return Map.of(
                "requests", nanos.getTotalCount(),
                "median", nanos.getValueAtPercentile(50),
                "p99", nanos.getValueAtPercentile(99),
                "kafka", used / Math.max(1, nanos.getTotalCount()));
    }

    /** Leaves out the compiler and the garbage collector, which would make Kafka look slower. */
    static long requestThreadsCpuNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long sum = 0;
        for (ThreadInfo thread : threads.dumpAllThreads(false, false, 0)) {
            if (thread.getThreadName().matches(".*(request-handler|network-thread).*")) {
                sum += threads.getThreadCpuTime(thread.getThreadId());
            }
        }
        return sum;
    }
}
