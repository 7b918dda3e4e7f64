package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Measures how many transactional IDs fit into a heap, and what packing them costs. */
class HeapIds {
    private static final int TURNS = 12;
    private static final int IDS_IN_TURN = 5_000;

    @Test
    void ids() throws Exception {
        new DocsPart("docs/measurements.md", "test-heap-ids TEST=ids")
                .writeTable(List.of(
                        List.of("transactional IDs", "heap, MiB", "stock dies at", "guarded", "live heap, MiB"),
                        fill("Flink's names, each with a transaction", 256, 2_500_000, Checkpoints.FLINK_NAMES, true),
                        fill("Flink's names, without records", 128, 1_000_000, Checkpoints.FLINK_NAMES, false),
                        fill("UUIDs, without records", 128, 500_000, Checkpoints.UUIDS, false)));
    }

    private static List<String> fill(String row, int heapMb, int count, IntFunction<String> names, boolean writes)
            throws Exception {
        int ofStock;
        try (BrokerProcess broker = broker(heapMb).start();
                Checkpoints job = new Checkpoints(broker, names, writes)) {
            try {
                job.runUntil(count);
            } catch (IOException end) {
                ClientRun.tell("  %s: a stock broker ends after %,d IDs: %s", row, job.ids(), end);
            }
            ofStock = job.ids();
            assertTrue(ofStock < count, "a stock broker has carried them");
        }
        try (BrokerProcess broker = broker(heapMb).agent(BuildTree.agentJar()).start();
                Checkpoints job = new Checkpoints(broker, names, writes)) {
            job.runUntil(count);
            assertEquals(writes ? count : 0, broker.producerIdCount());
            Probed.assertNothingLost(broker);
            broker.restart();
            ClientRun.tell("  %s: %,d sampled IDs are right after a restart", row, job.checkSample());
            assertEquals(writes ? count : 0, broker.producerIdCount());
            Probed.assertNothingLost(broker);
            try (Jmx jmx = broker.openJmx()) {
                return List.of(
                        row,
                        format("%d", heapMb),
                        format("%,d", ofStock),
                        format("%,d", count),
                        format("%.0f", jmx.live().mb()));
            }
        }
    }

    @Test
    void cpu() throws Exception {
        BrokerBuilder settings = broker(512).property("producer.id.quota.heap.share", "0.02");
        double[] transactionUs = new double[2];
        try (BrokerProcess stock = broker(512).start();
                BrokerProcess guarded = settings.agent(BuildTree.agentJar()).start();
                Checkpoints onStock = new Checkpoints(stock, Checkpoints.FLINK_NAMES, true);
                Checkpoints onGuarded = new Checkpoints(guarded, Checkpoints.FLINK_NAMES, true)) {
            // The first half of the turns lets the compiler finish, and fills the budget.
            for (int turn = -TURNS; turn < TURNS; turn++) {
                double ofStock = turnUs(stock, onStock);
                double ofGuarded = turnUs(guarded, onGuarded);
                if (turn >= 0) {
                    transactionUs[0] += ofStock / TURNS;
                    transactionUs[1] += ofGuarded / TURNS;
                }
            }
            Eventually.assertAbove(0.99 * onGuarded.ids(), () -> Guarded.total(guarded, "PackedTransactionalIds"));
            Probed.assertNothingLost(guarded);
        }
        ClientRun.tell(
                "  CPU time of a transaction: %.1f \u00b5s stock, %.1f guarded", transactionUs[0], transactionUs[1]);
        String text = format(
                "A transaction takes %.2f times the stock broker's CPU time.", transactionUs[1] / transactionUs[0]);
        new DocsPart("docs/measurements.md", "test-heap-ids TEST=cpu").writeParagraph(text);
    }

    private static double turnUs(BrokerProcess broker, Checkpoints job) throws Exception {
        CpuTime time = new CpuTime(broker);
        job.runUntil(job.ids() + IDS_IN_TURN);
        CpuTime.awaitIdle(broker);
        return time.nanos() / 1e3 / IDS_IN_TURN;
    }

    private static BrokerBuilder broker(int heapMb) {
        return BrokerProcess.builder("heap-ids")
                .asInProduction()
                .heapMb(heapMb)
                .property("transaction.state.log.num.partitions", "50");
    }
}
