package io.tollgate.measure;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.broker.BrokerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import javax.management.JMException;

/**
 * A stopwatch for the CPU time of a broker's threads. It leaves out the compiler's threads, whose
 * work ends, and threads that have ended.
 */
final class CpuTime {
    private static final long IDLE_CHECK_MS = 200;
    /** The share of a core below which a broker is idle. */
    private static final double IDLE_SHARE = 0.1;

    private static final String ALL_BUT_COMPILER = "(?!C1 |C2 |Sweeper)";

    private final Path threads;
    private final String names;
    private final Map<Path, Long> atStart;

    /** Starts the stopwatch. */
    CpuTime(BrokerProcess broker) throws IOException, JMException {
        this(broker, ALL_BUT_COMPILER);
    }

    /** Starts a stopwatch for the threads whose names begin with this pattern. */
    CpuTime(BrokerProcess broker, String names) throws IOException, JMException {
        this.names = names;
        threads = Proc.of(broker).resolve("task");
        atStart = read();
    }

    /** Waits until the broker has done the work that a flood leaves behind, such as merges. */
    static void awaitIdle(BrokerProcess broker) throws Exception {
        Eventually.assertAtMost(IDLE_SHARE, () -> {
            CpuTime time = new CpuTime(broker);
            Thread.sleep(IDLE_CHECK_MS);
            return time.nanos() / 1e6 / IDLE_CHECK_MS;
        });
    }

    long nanos() throws IOException {
        return read().entrySet().stream()
                .mapToLong(thread -> thread.getValue() - atStart.getOrDefault(thread.getKey(), 0L))
                .sum();
    }

    private Map<Path, Long> read() throws IOException {
        Map<Path, Long> nanos = new HashMap<>();
        for (Path thread : Proc.list(threads)) {
            try {
                if (Files.readString(thread.resolve("comm")).matches("(?s)(" + names + ").*")) {
                    String[] numbers =
                            Files.readString(thread.resolve("schedstat")).split(" ");
                    nanos.put(thread, Long.parseLong(numbers[0]));
                }
            } catch (IOException e) {
                if (Files.exists(thread)) {
                    throw e;
                }
            }
        }
        return nanos;
    }
}
