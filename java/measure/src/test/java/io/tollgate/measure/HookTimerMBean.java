package io.tollgate.measure;

import java.util.Map;

/** What {@link HookTimer} shows in JMX. */
public interface HookTimerMBean {
    /**
     * Since the last reading: the number of "requests", the "mean" and the "p99" of the hook's
     * processor time, and the mean that "kafka" spent on a request. Times are in nanoseconds.
     */
    Map<String, Long> getInterval();
}
