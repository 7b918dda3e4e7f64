package io.tollgate.kafka.heap;

import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import java.util.function.Supplier;

/** Says once that the heap stays nearly full of something that the agent does not bound. */
final class FullHeapLog {
    private final Lasting full = new Lasting();

    /** For one thread, each time that it finds the heap so. */
    void report(Supplier<String> diagnostics, long nowMs) {
        if (full.isNews(nowMs)) {
            AgentLog.warn("Tollgate cannot free this heap: " + diagnostics.get()
                    + " Tollgate bounds only what producers bring. Give the broker more heap, and read"
                    + " \"What is not bounded\" in docs/heap.md");
        }
    }
}
