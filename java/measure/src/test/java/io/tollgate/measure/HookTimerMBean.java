package io.tollgate.measure;

import java.util.Map;

/** What {@link HookTimer} shows in JMX. */
public interface HookTimerMBean {
    /**
     * Since the last reading: the number of "requests", the "median" and the "p99" of the
     * nanoseconds in the hook, and the nanoseconds of processor time that "kafka" spent on a
     * request.
     */
    Map<String, Long> getInterval();
}
