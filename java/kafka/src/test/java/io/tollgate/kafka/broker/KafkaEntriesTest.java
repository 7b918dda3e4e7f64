package io.tollgate.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches;
import io.tollgate.kafka.store.map.PackedEntries;
import io.tollgate.kafka.store.map.ProducerMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.LastRecord;
import org.junit.jupiter.api.Test;

class KafkaEntriesTest {
    @Test
    @SuppressWarnings("unchecked")
    void every_value_survives_in_an_entry_of_kafka() {
        List<PackedEntry> entries = Entries.extremeOnes(2_000, new Random(6));
        entries.add(Entries.open(12_345, 0));
        ProducerMap<Object> map = (ProducerMap<Object>) KafkaEntries.newMap(Entries.owner());
        KafkaEntries.fromPacked(entries).forEach(entry -> map.put(KafkaEntries.producerIdOf(entry), entry));
        assertEquals(entries, map.freeze().unpacked());
    }

    @Test
    void the_cleaner_sees_the_last_record_of_packed_and_unpacked_entries() {
        PackedEntries packed =
                PackedEntries.EMPTY.with(List.of(Entries.nonTransactional(2, 0), Entries.committed(4, 9)));
        LastBatches entries =
                Entries.lastBatches(List.of(Entries.open(3, 30), Entries.nonTransactional(1, 10)), packed);
        // Any object of a Java class of Kafka stands for a log that wants a Java map.
        Map<?, ?> view = (Map<?, ?>) LastRecords.of(entries, Time.SYSTEM);

        Map<Long, LastRecord> expected = Map.of(
                1L, new LastRecord(OptionalLong.of(10), (short) 0),
                2L, new LastRecord(OptionalLong.of(0), (short) 0),
                3L, new LastRecord(OptionalLong.of(30), (short) 0),
                4L, new LastRecord(OptionalLong.empty(), (short) 1));
        expected.forEach((producerId, last) -> assertEquals(last, view.get(producerId)));
        assertEquals(expected.entrySet(), view.entrySet());
        assertNull(view.get(5L));
    }
}
