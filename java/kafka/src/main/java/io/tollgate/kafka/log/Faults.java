package io.tollgate.kafka.log;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts failures of the agent itself. A request that has one passes. Only the first failure is
 * logged.
 */
public final class Faults {
    private static final class Exempt extends Exception {
        private static final long serialVersionUID = 1L;

        Exempt() {
            super("This is no internal error of Tollgate", null, false, false);
        }
    }

    private static final Throwable EXEMPT = new Exempt();

    private final AtomicLong count = new AtomicLong();

    /** Marks an exception that is no failure of the agent, such as a disk error, and returns it. */
    public static RuntimeException exempt(RuntimeException exception) {
        exception.addSuppressed(EXEMPT);
        return exception;
    }

    /** @param cause null if the native engine reported a fault of its own */
    public void add(Throwable cause) {
        if (cause != null && Arrays.asList(cause.getSuppressed()).contains(EXEMPT)) {
            return;
        }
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
