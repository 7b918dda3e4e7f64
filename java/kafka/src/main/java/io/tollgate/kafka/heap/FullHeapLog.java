package io.tollgate.kafka.heap;

import io.tollgate.kafka.log.AgentLog;
import java.util.function.Supplier;

/** Says once that the heap stays nearly full of something that the agent does not bound. */
final class FullHeapLog {
    /** After so long with room, a full heap is news again. */
    private static final long QUIET_MS = 3_600_000;

    private long fullMs = Long.MIN_VALUE / 2;

    /** For one thread, each time that it finds the heap so. */
    void report(Supplier<String> situation, long nowMs) {
        if (nowMs - fullMs >= QUIET_MS) {
            AgentLog.warn("Tollgate cannot free this heap: " + situation.get()
                    + " Tollgate bounds only what producers bring. Give the broker more heap, and read"
                    + " \"What is not bounded\" in docs/heap.md");
        }
        fullMs = nowMs;
    }
}
