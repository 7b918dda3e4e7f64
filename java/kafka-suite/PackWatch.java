import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import javax.management.JMException;
import javax.management.JMRuntimeException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Reads the agent's JMX attributes while the tests run, because they go with each test's brokers.
 * It can miss what happens just before a broker stops, so its numbers are lower bounds.
 */
final class PackWatch implements TestExecutionListener {
    private static final long EVERY_MS = 20;
    private static final String[] COUNTERS = {"Unpacked", "StoreWrittenBytes", "Forgotten", "HeapRefusals", "Faults"};
    private static final String[] GAUGES = {"PackedEntries", "StoredEntries", "StoreBlocked", "PackedTransactionalIds"};

    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    private final Map<String, Long> latest = new TreeMap<>();
    private final Map<String, Long> totals = new TreeMap<>();
    private final Thread thread = new Thread(this::run, "pack-watch");
    private boolean sawStored;
    private boolean sawPackedIds;

    /** Call it before the first test. Kafka's tests complain of threads that begin later. */
    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                read();
                Thread.sleep(EVERY_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void read() {
        try {
            sawStored |= highest("StoredEntries") > 0;
            sawPackedIds |= highest("PackedTransactionalIds") > 0;
            for (String gauge : GAUGES) {
                totals.merge(gauge, highest(gauge), Math::max);
            }
            for (String counter : COUNTERS) {
                // A counter of the JVM keeps its value between tests, and one of a broker does not.
                long now = highest(counter);
                if (now >= 0) {
                    totals.merge(counter, Math.max(0, now - latest.getOrDefault(counter, 0L)), Long::sum);
                    latest.put(counter, now);
                }
            }
        } catch (JMException | JMRuntimeException e) {
            // A broker has just stopped.
        }
    }

    /**
     * The brokers of a JVM share one budget, so their values must not be added. -1 if none runs.
     */
    private long highest(String attribute) throws JMException {
        long highest = -1;
        for (ObjectName bean : server.queryNames(new ObjectName("kafka.server:type=ProducerIds,*"), null)) {
            if (bean.getKeyProperty("user") == null) {
                highest = Math.max(highest, ((Number) server.getAttribute(bean, attribute)).longValue());
            }
        }
        return highest;
    }

    @Override
    public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (test.isTest()) {
            totals.merge("TestsThatStored", sawStored ? 1L : 0L, Long::sum);
            totals.merge("TestsThatPackedIds", sawPackedIds ? 1L : 0L, Long::sum);
            sawStored = false;
            sawPackedIds = false;
        }
    }

    /** Writes a name and a number on each line. */
    synchronized void write(Path file) throws IOException {
        totals.put("WatchFailures", thread.isAlive() ? 0L : 1L);
        Files.write(
                file,
                totals.entrySet().stream()
                        .map(total -> total.getKey() + " " + Math.max(0, total.getValue()))
                        .toList());
    }
}
