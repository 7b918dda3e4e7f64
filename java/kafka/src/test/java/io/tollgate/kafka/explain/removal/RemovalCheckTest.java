package io.tollgate.kafka.explain.removal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each reason for a no. LeakIncidentIT follows a yes on real brokers. */
class RemovalCheckTest {
    private static final int STOCK = (int) (FakeMachine.HEAP_BYTES / ObjectSizes.HERE.smallEntry());
    private static final long HOUR_MS = 3_600_000;

    private final Lines lines = new Lines();
    private final FakeMachine machine = new FakeMachine();
    private final HeapBudget budget = machine.budget();
    private final BudgetProbe probe = new BudgetProbe(budget);
    private LogOnDisk disk;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        disk = new LogOnDisk(folder, "orders");
        // The entries of a LogOnDisk have the timestamp 0.
        machine.wallAheadMs = 0;
        disk.log.expirationMs = 24 * HOUR_MS;
        probe.join(new GuardedBroker(machine, List::of));
        budget.configure(Simulation.settings(Map.of()));
        disk.load(budget);
    }

    @AfterEach
    void close() {
        disk.log.producers().store().close();
        lines.close();
        assertEquals(0, probe.faults(), lines.soFar()::toString);
    }

    /** The answer comes from another thread, which a busy machine may keep waiting. */
    private void assertAnswer(String pattern) {
        String answer = probe.removalCheck().answer();
        while (answer.contains("still reading")) {
            answer = probe.removalCheck().answer();
        }
        assertTrue(answer.matches(pattern), answer);
        machine.nowMs += SlowAnswer.MAX_AGE_MS + 1;
    }

    @Test
    void a_leak_that_kafka_has_expired_counts_until_its_segment_is_gone() throws IOException {
        new SegmentFile(disk.log.directory, 0).addLeak(0, STOCK / 10).write();
        assertAnswer("Yes.*");
        Path leak = new SegmentFile(disk.log.directory, STOCK)
                .addLeak(STOCK, STOCK / 2)
                .write()
                .path;
        assertAnswer("No. The logs have about \\d+ producers, .* topic orders. No retention time ends that.*");
        Files.delete(leak);
        assertAnswer("Yes.*");
    }

    @Test
    void entries_count_although_their_records_are_gone() {
        disk.write(0, STOCK * 3 / 4);
        assertAnswer("No. The broker has more producers .* after 24 h.* topic orders.");
    }

    @Test
    void a_recovery_must_not_begin_with_a_split_snapshot() throws IOException {
        disk.write(0, 2 * STOCK);
        disk.roll();
        disk.log.clear();
        disk.log.in(budget).count();
        String name = disk.snapshot.getFileName().toString();
        long offset = Long.parseLong(name.substring(0, name.indexOf('.')));
        new SegmentFile(disk.log.directory, offset).write();
        assertAnswer("No. After a crash, .* topic orders. .* in about 24 h.");
        Path next = new SegmentFile(disk.log.directory, offset + 1).write().path;
        assertAnswer("Yes.*");
        Files.delete(next);
        machine.nowMs += 24 * HOUR_MS;
        assertAnswer("Yes.*");
    }

    @Test
    void a_broker_that_cannot_tell_never_says_yes() throws IOException {
        machine.isStarting = true;
        assertAnswer("Unknown: the broker is starting.");
        machine.isStarting = false;
        Files.writeString(disk.log.directory.resolve("0".repeat(20) + ".log"), "\u0080".repeat(100));
        assertAnswer("Unknown: a log cannot be read .*");
        budget.configure(Simulation.settings(Map.of("producer.id.quota.mode", "off")));
        assertAnswer("Unknown: the agent does not count .*");
    }
}
