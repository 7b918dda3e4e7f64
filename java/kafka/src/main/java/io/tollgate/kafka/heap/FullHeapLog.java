package io.tollgate.kafka.heap;

import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import java.util.function.Supplier;

/** Warns that the heap stays nearly full of something other than producer state. */
final class FullHeapLog {
    private final Lasting full = new Lasting();

    /**
     * Logs the warning, unless the heap was also found full within the last hour.
     *
     * @param diagnostics describes what the heap holds
     */
    void report(Supplier<String> diagnostics, long nowMs) {
        if (full.isNews(nowMs)) {
            AgentLog.warn("Tollgate cannot free this heap: " + diagnostics.get()
                    + " Tollgate bounds only what producers bring. Give the broker more heap, and read"
                    + " \"What is not bounded\" in docs/heap.md");
        }
    }
}
