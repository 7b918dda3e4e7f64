package io.tollgate.kafka.store.file;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.keep.snapshot.Damage;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot.Link;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.kafka.storage.internals.log.CorruptSnapshotException;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the agent's reader and writer of snapshots with Kafka's own. */
class KafkaSnapshotTest {
    private final Random random = new Random(36);

    @TempDir
    private Path folder;

    private byte[] snapshot(int entries) {
        ByteBuffer bytes = ByteBuffer.allocate(10 + 46 * entries);
        bytes.putShort((short) 1).putInt(0).putInt(entries);
        for (int i = 0; i < entries; i++) {
            bytes.putLong(random.nextLong()).putShort((short) random.nextInt()).putInt(random.nextInt());
            bytes.putLong(offset()).putInt(random.nextInt()).putLong(random.nextLong());
            bytes.putInt(random.nextInt(-1, 3)).putLong(offset());
        }
        return withChecksum(bytes.array());
    }

    private static byte[] withChecksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 6, bytes.length - 6);
        return ByteBuffer.wrap(bytes).putInt(2, (int) checksum.getValue()).array();
    }

    private long offset() {
        return random.nextBoolean() ? random.nextLong(-2, 2) : random.nextLong(Long.MAX_VALUE);
    }

    private Path file(byte[] bytes) throws IOException {
        return Files.write(folder.resolve("00000000000000000001.snapshot"), bytes);
    }

    private static List<PackedEntry> read(Path file) throws IOException {
        List<PackedEntry> entries = new ArrayList<>();
        KafkaSnapshot snapshot = KafkaSnapshot.open(file);
        snapshot.check();
        snapshot.forEachChunk(part -> {
            while (part.hasRemaining()) {
                entries.add(KafkaSnapshot.get(part));
            }
        });
        return entries;
    }

    private static List<String> texts(List<?> entries) {
        return entries.stream().map(Object::toString).toList();
    }

    /** The agent's buffer holds 1,424 entries. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 1_423, 1_424, 1_425, 5_000})
    void it_reads_the_entries_that_kafka_reads_and_writes_the_bytes_that_kafka_writes(int count) throws IOException {
        Path file = file(snapshot(count));
        List<PackedEntry> entries = read(file);
        List<ProducerStateEntry> ofKafka = ProducerStateManager.readSnapshot(file.toFile());
        assertEquals(texts(ofKafka), texts(KafkaEntries.fromPacked(entries)));

        Map<Long, ProducerStateEntry> map = new LinkedHashMap<>();
        ofKafka.forEach(entry -> map.put(entry.producerId(), entry));
        Path byKafka = folder.resolve("by-kafka");
        ProducerStateManager.writeSnapshot(byKafka.toFile(), map, false);
        KafkaSnapshot.write(file(snapshot(count + 1)), null, entries, false);
        assertArrayEquals(Files.readAllBytes(byKafka), Files.readAllBytes(file));
    }

    @Test
    void it_finds_the_damage_that_kafka_finds() throws IOException {
        for (int round = 0; round < 600; round++) {
            byte[] bytes = Damage.to(snapshot(random.nextInt(1, round % 50 == 0 ? 3_000 : 20)), 0, random);
            // Only the right checksum lets the damage reach the rest of a reader.
            Path file = file(round % 2 == 0 && bytes.length >= 6 ? withChecksum(bytes) : bytes);
            if (KafkaSnapshot.open(file) == null) {
                assertTrue(isCorruptForKafka(file));
            } else {
                assertEquals(isCorruptForKafka(file), Damage.isFound(2 << 20, () -> read(file)), "round " + round);
            }
        }
    }

    private static boolean isCorruptForKafka(Path file) throws IOException {
        try {
            ProducerStateManager.readSnapshot(file.toFile());
            return false;
        } catch (CorruptSnapshotException e) {
            return true;
        }
    }

    @Test
    void another_version_is_left_to_kafka() throws IOException {
        byte[] bytes = snapshot(3);
        bytes[1] = 2;
        assertNull(SplitSnapshot.open(file(bytes)));
        assertNull(SplitSnapshot.open(file(new byte[] {0, 1})));
    }

    @Test
    void an_error_of_the_disk_is_no_damage() throws IOException {
        Path file = file(snapshot(10));
        KafkaSnapshot snapshot = KafkaSnapshot.open(file);
        Files.delete(file);
        assertThrows(IOException.class, snapshot::check);
        assertThrows(IOException.class, () -> snapshot.forEachChunk(part -> {}));
    }

    @Test
    void for_kafka_the_link_is_an_entry_that_has_long_expired() throws IOException {
        Path file = file(new byte[0]);
        Link link = new Link(Integer.MIN_VALUE, Integer.MAX_VALUE, Long.MAX_VALUE, true);
        KafkaSnapshot.write(file, link, Entries.nonTransactionalOnes(0, 2), false);
        assertEquals(link, KafkaSnapshot.open(file).link());
        assertEquals(Entries.nonTransactionalOnes(0, 2), read(file));

        List<ProducerStateEntry> ofKafka = ProducerStateManager.readSnapshot(file.toFile());
        assertEquals(3, ofKafka.size());
        assertEquals(-1, ofKafka.get(0).producerId());
        assertEquals(0, ofKafka.get(0).lastTimestamp());
        assertTrue(ofKafka.get(0).currentTxnFirstOffset().isEmpty());
    }
}
