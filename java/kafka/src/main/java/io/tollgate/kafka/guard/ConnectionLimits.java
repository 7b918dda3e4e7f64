package io.tollgate.kafka.guard;

import java.util.Map;

/**
 * How many connections refusals and delays may hold. They get a sixteenth of the heap, and a
 * quarter of each limit that other clients need, too.
 */
record ConnectionLimits(long total, long perAddress) {
    /** A connection with its TLS buffers, as KIP-1015 gives it. */
    private static final int CONNECTION_BYTES = 100 << 10;

    private static final int HEAP_DIVISOR = 16;
    private static final int LIMIT_DIVISOR = 4;

    /**
     * @param descriptors the file descriptors that would be free without the held connections
     * @param properties the broker's, with its dynamic configs
     */
    static ConnectionLimits of(long heapBytes, long descriptors, Map<String, ?> properties) {
        long lowest = descriptors;
        for (Map.Entry<String, ?> property : properties.entrySet()) {
            if (limitsConnections(property.getKey())) {
                lowest = Math.min(lowest, limit(property.getValue()));
            }
        }
        return new ConnectionLimits(
                Math.min(heapBytes / HEAP_DIVISOR / CONNECTION_BYTES, lowest / LIMIT_DIVISOR),
                limit(properties.get("max.connections.per.ip")) / LIMIT_DIVISOR);
    }

    private static boolean limitsConnections(String key) {
        return key.equals("max.connections") || key.startsWith("listener.name.") && key.endsWith(".max.connections");
    }

    /**
     * Ignores a limit of 0. It blocks clients altogether, so it cannot apply to one that is
     * connected.
     */
    private static long limit(Object value) {
        String text = String.valueOf(value).trim();
        long limit = text.matches("\\+?[0-9]{1,10}") ? Long.parseLong(text) : 0;
        return limit > 0 ? limit : Integer.MAX_VALUE;
    }
}
