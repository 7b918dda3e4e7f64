package io.tollgate.kafka.explain;

import io.tollgate.kafka.log.AgentLog;

/**
 * Logs when the broker begins to depend on the agent, and when that ends. A broker that stays near
 * the stock limit gets no more lines than one far beyond it. Not thread-safe.
 */
final class StockLimitLog {
    private boolean isLogged;
    private long dependedMs;

    /**
     * Notes whether the broker depends on the agent now.
     *
     * @param quietMs for how long it must have been within the limit before the log says so
     */
    void update(boolean depends, long quietMs, long nowMs) {
        if (depends) {
            dependedMs = nowMs;
        }
        if (depends && !isLogged) {
            isLogged = true;
            AgentLog.warn("Tollgate is beyond the stock limit: a broker without the agent could not hold this producer"
                    + " state. Nothing is lost, but keep the agent on this broker and on its replicas. The command"
                    + " status names the client, and says when you can remove the agent");
        } else if (!depends && isLogged && nowMs - dependedMs >= quietMs) {
            isLogged = false;
            AgentLog.notice("Tollgate is within the stock limit again. A leak's records can still be too much for a"
                    + " replica without the agent, so ask the command status before you remove it");
        }
    }
}
