package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An error with the agent's own files does not reach Kafka, and is logged once. */
class DisksTest extends Simulation {
    @TempDir
    private Path folder;

    private void workFor(long durationMs) {
        run(durationMs, second -> machine.runFileTasks());
    }

    @Test
    void the_packed_flag_is_tried_again_until_the_disk_takes_it() throws IOException {
        Path flag = folder.resolve("disk/tollgate.packed");
        FakeLog log = log("orders");
        log.directory = flag.resolveSibling("orders-0");
        fill(log, 0, 3 * UNPACKED);
        workFor(3 * MINUTE);
        assertEquals(1, lines("Tollgate cannot write " + flag).size());

        Files.createDirectories(log.directory);
        workFor(2 * MINUTE);
        assertTrue(Files.exists(flag));
    }

    @Test
    void a_log_opens_although_its_directory_cannot_be_listed() throws IOException {
        FakeLog log = new FakeLog("orders");
        log.directory = Files.createFile(folder.resolve("orders-0"));
        log.open(budget);
        assertTrue(log.in(budget).isOpen());
        assertEquals(1, lines("Tollgate cannot shrink or delete its files").size());
    }

    @Test
    void a_log_loads_although_its_file_cannot_be_renamed_before_a_swap() throws IOException {
        LogOnDisk disk = new LogOnDisk(folder, "orders");
        disk.load(new FakeMachine(FakeMachine.HEAP_BYTES, () -> 7).budget());
        disk.write(0, 2 * STOCK);
        disk.log.producers().pack(2 * STOCK);
        disk.roll();
        Files.createFile(disk.log.directory.resolve("00000000000000000000.log.swap"));
        Files.copy(disk.packedFile, disk.log.directory.resolve("00000000000001000000-00000007.tollgate"));

        disk.load(budget);
        machine.runFileTasks();
        assertEquals(2 * STOCK, disk.log.entries());
        assertEquals(1, lines("Tollgate cannot ").size());
        assertEquals(1, lines("Tollgate cannot rename its files").size());
    }
}
