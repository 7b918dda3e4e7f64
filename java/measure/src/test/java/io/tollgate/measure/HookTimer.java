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
    public static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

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

    /**
     * Takes the hook's processor time, because Kafka's time is of that kind. Each clock shows too
     * much: the wall clock when the thread had no processor, and the thread's own clock because
     * reading it is a system call. So the smaller time counts.
     */
    private static final class Timing {
        @Advice.OnMethodEnter
        static long enter(@Advice.Local("cpuStart") long cpuStart) {
            cpuStart = THREADS.getCurrentThreadCpuTime();
            return System.nanoTime();
        }

        @Advice.OnMethodExit
        static void exit(@Advice.Enter long start, @Advice.Local("cpuStart") long cpuStart) {
            long nanos = System.nanoTime() - start;
            long cpuNanos = THREADS.getCurrentThreadCpuTime() - cpuStart;
            NANOS.recordValue(Math.min(nanos, cpuNanos));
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
                "mean", Math.round(nanos.getMean()),
                "p99", nanos.getValueAtPercentile(99),
                "kafka", used / Math.max(1, nanos.getTotalCount()));
    }

    /** Leaves out the compiler and the garbage collector, which would make Kafka look slower. */
    static long requestThreadsCpuNanos() {
        long sum = 0;
        for (ThreadInfo thread : THREADS.dumpAllThreads(false, false, 0)) {
            if (thread.getThreadName().matches(".*(request-handler|network-thread).*")) {
                sum += THREADS.getThreadCpuTime(thread.getThreadId());
            }
        }
        return sum;
    }
}
