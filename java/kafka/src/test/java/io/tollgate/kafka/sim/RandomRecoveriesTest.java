package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Flooded logs recover on one nearly full disk. The seed decides which thread goes on next. */
class RandomRecoveriesTest {
    private static final int MB = 1 << 20;
    private static final int BLOCK_BYTES = 4_096;
    private static final int ENTRIES = 5_000;

    private final Lines lines = new Lines();
    private final FakeMachine machine = new FakeMachine(128L * MB, () -> 1);
    private final HeapBudget budget = machine.budget();
    private final List<Recovery> recoveries = new ArrayList<>();

    @TempDir
    private Path disk;

    @AfterEach
    void close() {
        recoveries.forEach(recovery -> recovery.thread.shutdown());
        recoveries.forEach(recovery -> recovery.log.clear());
        lines.close();
    }

    static IntStream seeds() {
        return IntStream.range(0, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void only_the_smallest_snapshots_take_from_the_last_megabyte(int seed) throws Exception {
        Random random = new Random(seed);
        // This share puts each log beyond the stock limit.
        budget.configure(Simulation.settings(Map.of("producer.id.quota.heap.share", "0.001")));
        for (int logs = 1 + random.nextInt(4); logs > 0; logs--) {
            recoveries.add(new Recovery("orders" + logs, 1 + random.nextInt(8)));
        }
        long capacity = MB + random.nextInt(MB / 2);
        machine.freeBytes = () -> capacity - usedBytes();

        List<Recovery> running = new ArrayList<>(recoveries);
        for (long snapshots = 1; !running.isEmpty(); snapshots++) {
            Recovery next = running.get(random.nextInt(running.size()));
            if (!next.thread.submit(next::recoverSegment).get()) {
                running.remove(next);
            }
            long free = machine.freeBytes(disk);
            assertTrue(free >= MB - snapshots * BLOCK_BYTES, free + " bytes are free after snapshot " + snapshots);
        }
    }

    private long usedBytes() {
        try (Stream<Path> files = Files.walk(disk)) {
            // A hard link takes no space.
            Set<Object> seen = new HashSet<>();
            return files.filter(Files::isRegularFile)
                    .filter(file -> seen.add(assertDoesNotThrow(() -> Files.getAttribute(file, "fileKey"))))
                    .mapToLong(file -> (file.toFile().length() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES)
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Like Kafka, it builds the log's state anew for each segment, and takes a snapshot. */
    private final class Recovery {
        final ExecutorService thread = Executors.newSingleThreadExecutor();
        private final FakeLog log;
        private final int segments;
        private int recovered;

        Recovery(String topic, int segments) throws IOException {
            this.segments = segments;
            log = new FakeLog(topic);
            log.directory = Files.createDirectory(disk.resolve(topic));
            for (int segment = 0; segment < segments; segment++) {
                Files.createFile(fileOf(segment, "log"));
            }
        }

        private Path fileOf(int segment, String suffix) {
            return log.directory.resolve("%020d.%s".formatted(segment * ENTRIES, suffix));
        }

        /** @return whether a further segment follows */
        boolean recoverSegment() throws IOException {
            log.clear();
            log.loadAgain(budget);
            for (int id = 0; id < ENTRIES; id++) {
                log.append(id, 0);
                budget.events().added(log.in(budget), id);
            }
            log.in(budget).count();
            log.in(budget).packing().pack(0);
            assertTrue(budget.snapshots().write(log.in(budget), fileOf(++recovered, "snapshot"), true));
            assertEquals(ENTRIES, log.producerIds().size(), "entries after a segment");
            assertFalse(log.in(budget).hasFailed(), "the directory fails, although the heap has space");
            if (recovered == segments) {
                log.open(budget);
            }
            return recovered < segments;
        }
    }
}
