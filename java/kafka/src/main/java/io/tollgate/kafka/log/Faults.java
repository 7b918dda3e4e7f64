package io.tollgate.kafka.log;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts failures of the agent itself. A request that has one passes. Only the first failure is
 * logged.
 */
public final class Faults {
    private final AtomicLong count = new AtomicLong();

    /** @param cause null if the native engine reported a fault of its own */
    public void add(Throwable cause) {
        if (count.getAndIncrement() == 0) {
            AgentLog.error(
                    "Tollgate internal error" + (cause == null ? " in the native engine" : "")
                            + ". If it was in a request, that request passed unchecked. Please report this error."
                            + " Further ones are only counted (JMX kafka.server:type=ProducerIds, attribute Faults)",
                    cause);
        }
    }

    public long count() {
        return count.get();
    }
}
