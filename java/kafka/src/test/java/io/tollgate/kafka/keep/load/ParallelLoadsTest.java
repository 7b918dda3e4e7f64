package io.tollgate.kafka.keep.load;

import static io.tollgate.kafka.sim.Simulation.UNPACKED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.keep.load.SnapshotLoads.Search;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka reads one log's snapshot while another recovery thread begins with its own. */
class ParallelLoadsTest {
    private static final int HALF = UNPACKED / 2;

    private final HeapBudget budget = start("enforce");

    @TempDir
    private Path folder;

    private static HeapBudget start(String mode) {
        HeapBudget budget = new FakeMachine().budget();
        budget.configure(Simulation.settings(Map.of("producer.id.quota.mode", mode)));
        return budget;
    }

    private LogOnDisk withSnapshot(String topic, int entries) throws IOException {
        LogOnDisk disk = new LogOnDisk(folder, topic);
        disk.load(start("observe"));
        disk.write(0, entries);
        disk.close();
        disk.log.clear();
        return disk;
    }

    private Search leftToKafka(LogOnDisk disk) throws IOException {
        Search search = budget.loads().begin(disk.log.in(budget), 0, 0);
        assertNull(search.read(disk.snapshot));
        return search;
    }

    @Test
    void snapshots_that_fit_only_one_by_one_are_not_both_left_to_kafka() throws IOException {
        leftToKafka(withSnapshot("first", HALF + 1));
        LogOnDisk second = withSnapshot("second", HALF + 1);
        second.load(budget);
        assertEquals(HALF + 1, second.log.producers().packed().count());
    }

    @Test
    void snapshots_that_fit_together_stay_unpacked_while_kafka_adds_the_entries() throws IOException {
        LogOnDisk first = withSnapshot("first", HALF);
        leftToKafka(first);
        for (long id = 0; id < HALF / 2; id++) {
            first.log.append(id, 0);
            budget.events().added(first.log.in(budget), id);
        }
        leftToKafka(withSnapshot("second", HALF));
    }

    @Test
    void entries_that_kafka_has_skipped_as_expired_take_no_heap_after_the_load() throws IOException {
        leftToKafka(withSnapshot("first", UNPACKED)).end();
        leftToKafka(withSnapshot("second", UNPACKED));
    }

    @Test
    void a_snapshot_that_kafka_could_not_read_takes_no_heap_from_an_older_one() throws IOException {
        LogOnDisk disk = withSnapshot("first", UNPACKED);
        assertNull(leftToKafka(disk).read(disk.snapshot));
    }

    @Test
    void a_replay_comes_in_slices_even_if_it_alone_would_fit() {
        HeapBudget large = new FakeMachine(1L << 30, () -> 1).budget();
        large.configure(Simulation.settings(Map.of()));
        TrackedLog log = new FakeLog("orders").in(large);
        assertFalse(large.events().needsSlices(log, SlicedRecords.BATCHES));
        assertTrue(large.events().needsSlices(log, SlicedRecords.BATCHES + 1));
    }
}
