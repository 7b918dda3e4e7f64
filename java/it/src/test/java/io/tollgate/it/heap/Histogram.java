package io.tollgate.it.heap;

import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** The bytes of a broker's live objects, by class. */
record Histogram(Map<String, Long> bytes) {
    /** KRaft takes and drops buffers of this size, whatever the load is. */
    private static final long RAFT_BUFFER_BYTES = (8 << 20) + 16;

    static Histogram of(BrokerProcess broker) throws Exception {
        Map<String, Long> bytes = new HashMap<>();
        try (Jmx jmx = broker.openJmx()) {
            for (String line : jmx.diagnose("gcClassHistogram").lines().toList()) {
                String[] columns = line.strip().split("\\s+");
                if (columns.length > 3 && columns[0].endsWith(":") && columns[1].matches("\\d+")) {
                    bytes.merge(columns[3], Long.parseLong(columns[2]), Long::sum);
                }
            }
        }
        return new Histogram(bytes);
    }

    /** What has come since. Byte arrays must have grown by less than half a buffer of KRaft. */
    Histogram since(Histogram before) {
        Map<String, Long> grown = new HashMap<>(bytes);
        before.bytes.forEach((type, had) -> grown.merge(type, -had, Long::sum));
        grown.compute("[B", (type, more) -> (long) Math.IEEEremainder(more, RAFT_BUFFER_BYTES));
        // Collectors fill their gaps with these.
        grown.keySet().removeIf(type -> type.contains("Filler"));
        // The agent's table of the latest producers' owners has a limit of its own.
        grown.keySet().removeIf(type -> type.contains("ProducerOwners"));
        return new Histogram(grown);
    }

    long total() {
        return bytes.values().stream().mapToLong(Long::longValue).sum();
    }

    long of(String type) {
        return bytes.getOrDefault(type, 0L);
    }

    /** The largest classes. */
    @Override
    public String toString() {
        return bytes.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(10)
                .map(Object::toString)
                .collect(Collectors.joining(", "));
    }
}
