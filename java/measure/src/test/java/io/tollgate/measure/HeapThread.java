package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Measures the processor time of the thread that keeps the heap's budget, below that budget. */
class HeapThread {
    private static final int TOPICS = 8;
    private static final int PARTITIONS = 500;
    private static final int PRODUCERS = 10;
    /** The thread visits each log once in a sixteenth of its window of 15 minutes. */
    private static final long ROUND_MS = 900_000 / 16;

    private static final long SETTLE_MS = 15_000;
    /**
     * The thread may take this share of the processor time that the rest of the broker takes. The
     * limit is relative, because the machine's speed varies.
     */
    private static final double LARGEST_SHARE = 0.05;

    @Test
    void below_the_budget_the_thread_takes_little_beside_an_idle_broker() throws Exception {
        try (BrokerProcess broker = Guarded.broker("heap-thread")
                        .asInProduction()
                        .heapMb(1_024)
                        .property("log.index.size.max.bytes", "4096")
                        .start();
                BatchSender sender = new BatchSender(broker, "", "127.0.0.2")) {
            for (int topic = 0; topic < TOPICS; topic++) {
                broker.createTopic("topic-" + topic, PARTITIONS);
                assertEquals(0, sender.flood("topic-" + topic, PARTITIONS, (long) topic * PRODUCERS, PRODUCERS));
            }
            Thread.sleep(SETTLE_MS);
            Path thread = thread(broker, "tollgate-heap");
            long threadNanos = -nanos(thread);
            long brokerNanos = -nanos(broker);
            long elapsedNanos = -System.nanoTime();
            Thread.sleep(ROUND_MS);
            threadNanos += nanos(thread);
            brokerNanos += nanos(broker);
            elapsedNanos += System.nanoTime();

            assertEquals(TOPICS * PARTITIONS * PRODUCERS * 440L, Guarded.total(broker, "HeapUsedBytes"));
            assertEquals(0, Guarded.total(broker, "HeapStep"));
            double perCent = 100.0 * threadNanos / elapsedNanos;
            double restPerCent = 100.0 * (brokerNanos - threadNanos) / elapsedNanos;
            ClientRun.tell(
                    "The thread `tollgate-heap` takes %.3f %% of a core. The rest of the broker takes %.1f %%"
                            + " without requests.",
                    perCent, restPerCent);
            assertTrue(perCent < LARGEST_SHARE * restPerCent, perCent + " % of a core, beside " + restPerCent);
        }
    }

    private static Path thread(BrokerProcess broker, String name) throws Exception {
        Path tasks = Proc.of(broker).resolve("task");
        try (Stream<Path> all = Files.list(tasks)) {
            for (Path task : all.toList()) {
                if (Files.readString(task.resolve("comm")).strip().equals(name)) {
                    return task;
                }
            }
        }
        throw new AssertionError("the broker has no thread " + name);
    }

    private static long nanos(Path thread) throws IOException {
        return Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ")[0]);
    }

    private static long nanos(BrokerProcess broker) throws Exception {
        return (Long) broker.attribute("java.lang:type=OperatingSystem", "ProcessCpuTime");
    }
}
