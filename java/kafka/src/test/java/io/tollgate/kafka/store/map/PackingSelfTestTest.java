package io.tollgate.kafka.store.map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes to snapshots that ChangedKafkaTest cannot make with one edit of Kafka's code. */
class PackingSelfTestTest implements PackingSelfTest.Kafka<PackedEntry> {
    private final List<PackedEntry> read = new ArrayList<>();
    private int furtherBytes;
    private Set<Long> survivors = Set.of();

    @TempDir
    private Path folder;

    private String incompatibility() {
        PackingSelfTest<?> selfTest = new PackingSelfTest<>(this);
        return assertThrows(
                        PackingSelfTest.IncompatibilityException.class,
                        () -> selfTest.checkSnapshots(folder.resolve("snapshot")))
                .getMessage();
    }

    @Test
    void it_notices_a_further_field_under_the_same_version() {
        furtherBytes = 1;
        assertEquals("Kafka's producer snapshots have another layout", incompatibility());
    }

    @Test
    void it_notices_a_link_that_does_not_expire() {
        survivors = Set.of(-1L);
        assertEquals("Kafka takes a snapshot's link to the agent's file for a producer", incompatibility());
    }

    @Test
    void it_notices_an_entry_that_nobody_wrote() {
        read.add(Entries.nonTransactional(4_711, 0));
        assertEquals("Kafka reads other values from its snapshots", incompatibility());
    }

    @Override
    public void writeSnapshot(Path file, List<PackedEntry> entries) throws IOException {
        KafkaSnapshot.write(file, null, entries, false);
        Files.write(file, new byte[furtherBytes], StandardOpenOption.APPEND);
        entries.forEach(entry -> read.add(entry.asInSnapshot()));
    }

    @Override
    public List<PackedEntry> readSnapshot(Path file) {
        return read;
    }

    @Override
    public Set<Long> survivors(List<PackedEntry> entries, long nowMs, int expirationMs) {
        return survivors;
    }

    @Override
    public ProducerMap.Codec<PackedEntry> codec() {
        return new FakeLog("any");
    }

    @Override
    public int batchesKept() {
        return 5;
    }

    @Override
    public PackedEntry build(PackedEntry state) {
        return state;
    }

    @Override
    public boolean areSame(PackedEntry one, PackedEntry other) {
        return one.equals(other);
    }
}
