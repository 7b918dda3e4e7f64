package io.tollgate.kafka.store.map;

import static io.tollgate.kafka.store.block.Entries.NOW_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import io.tollgate.kafka.store.run.RunPool;
import io.tollgate.kafka.store.run.StoreException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

public final class ProducerMapTest implements ProducerMap.Codec<PackedEntry>, ProducerMap.Owner {
    public final ProducerMap<PackedEntry> map = new ProducerMap<>(this, this);

    private final RunPool pool = new RunPool();
    private long copiesUntilFault = Long.MAX_VALUE;
    private boolean hasCapacity = true;
    private int packedBeforeUnpacking;
    private List<Long> removedBeforeUnpacking = List.of();
    private IntSupplier maxListed = () -> Integer.MAX_VALUE;

    @Override
    public PackedEntry toPacked(PackedEntry entry) {
        if (copiesUntilFault-- == 0) {
            throw new OutOfMemoryError("simulated");
        }
        return entry;
    }

    @Override
    public PackedEntry fromPacked(PackedEntry entry) {
        return toPacked(entry);
    }

    @Override
    public boolean willUnpack() {
        assertFalse(Thread.holdsLock(map));
        map.pack(packedBeforeUnpacking);
        map.removePacked(removedBeforeUnpacking);
        return hasCapacity;
    }

    @Override
    public RunPool runPool() {
        return pool;
    }

    @Override
    public int maxListed() {
        return maxListed.getAsInt();
    }

    @Override
    public RuntimeException failed(IOException cause) {
        return new StoreException(cause);
    }

    private void putAll(List<PackedEntry> entries) {
        entries.forEach(entry -> map.put(entry.producerId(), entry));
    }

    private List<Long> unpackedIds() {
        return map.freeze().unpacked().stream().map(PackedEntry::producerId).toList();
    }

    @Test
    void it_is_empty_only_when_a_map_of_kafka_would_be() {
        map.noteMissing(100);
        map.beginExpiry(109, 10);
        assertEquals(0, map.size());
        assertFalse(map.isEmpty());
        map.beginExpiry(110, 10);
        assertTrue(map.isEmpty());

        map.noteMissing(100);
        assertFalse(map.isEmpty());
        map.clear();
        assertTrue(map.isEmpty());
    }

    @Test
    void it_behaves_like_a_map_whatever_is_packed() {
        Random random = new Random(3);
        TreeMap<Long, PackedEntry> model = new TreeMap<>();
        packedBeforeUnpacking = 2;
        for (int step = 1; step <= 5_000; step++) {
            hasCapacity = step / 100 % 2 == 0;
            long id = random.nextInt(4) == 0 ? Entries.anyLong(random) : random.nextInt(500);
            PackedEntry entry = id % 20 == 0 && id > 0 ? Entries.open(id, step) : Entries.extreme(id, random);
            switch (random.nextInt(8)) {
                case 0, 1, 2 -> assertEquals(model.put(id, entry), map.put(id, entry));
                case 3, 4 -> assertEquals(model.get(id), map.get(id));
                case 5 -> assertEquals(model.remove(id), map.remove(id));
                case 6 -> map.pack(random.nextInt(10));
                default -> assertEquals(model.containsKey(id), map.containsKey(id));
            }
            assertEquals(model.size(), map.size());
            if (step % 250 == 0) {
                assertEquals(List.copyOf(model.values()), Entries.of(map.freeze()));
                LastBatches batches = map.lastBatches(this);
                model.forEach(
                        (key, its) -> assertEquals(new LastBatch(its.epoch(), its.lastOffset()), batches.find(key)));
                assertEquals(model.containsKey(id), batches.find(id) != null);
            }
        }
        assertTrue(map.packed().count() > 128 && map.unpackedCount() > 0);
        map.clear();
        assertEquals(List.of(), Entries.of(map.freeze()));
    }

    @Test
    void it_packs_the_least_recently_used_and_gets_past_open_transactions() {
        map.put(9L, Entries.open(9, 0));
        putAll(Entries.nonTransactionalOnes(1, 4));
        map.get(1L);
        assertEquals(1, map.pack(2));
        assertEquals(List.of(3L, 4L, 1L, 9L), unpackedIds());
    }

    @Test
    void the_entry_that_kafka_is_about_to_change_is_unpacked_however_much_the_owner_packs() {
        putAll(Entries.nonTransactionalOnes(0, 10));
        map.pack(5);
        packedBeforeUnpacking = 100;
        map.get(2L);
        assertEquals(List.of(2L), unpackedIds());
    }

    @Test
    void a_fault_while_packing_loses_nothing() {
        putAll(Entries.nonTransactionalOnes(0, 300));
        map.pack(150);
        for (int copies : new int[] {0, 1, 99}) {
            copiesUntilFault = copies;
            assertThrows(OutOfMemoryError.class, () -> map.pack(100));
            assertEquals(Entries.nonTransactionalOnes(0, 300), Entries.of(map.freeze()));
        }
        assertEquals(100, map.pack(100));
    }

    @Test
    void a_fault_while_unpacking_loses_nothing() {
        putAll(Entries.nonTransactionalOnes(0, 300));
        map.pack(300);
        for (Runnable use : List.<Runnable>of(() -> map.get(7L), () -> map.remove(7L), () -> map.put(7L, null))) {
            copiesUntilFault = 0;
            assertThrows(OutOfMemoryError.class, use::run);
            assertEquals(Entries.nonTransactionalOnes(0, 300), Entries.of(map.freeze()));
        }
        assertEquals(Entries.nonTransactional(7, 7), map.get(7L));
    }

    @Test
    void an_iterator_returns_all_entries_and_copies_each_only_when_it_gets_there() {
        putAll(Entries.nonTransactionalOnes(0, 1_000));
        Map<Long, PackedEntry> all = Map.copyOf(map);
        map.pack(990);
        assertEquals(all, new HashMap<>(map));
        assertEquals(all.keySet(), Set.copyOf(map.keySet()));
        assertEquals(Set.copyOf(all.values()), Set.copyOf(map.values().stream().toList()));
        assertEquals(10, map.unpackedCount());

        copiesUntilFault = 5;
        assertEquals(15, map.values().stream().limit(15).toList().size());
    }

    @Test
    void a_caller_may_look_up_replace_and_remove_entries_while_it_iterates() {
        putAll(Entries.nonTransactionalOnes(0, 400));
        Map<Long, PackedEntry> model = new HashMap<>(map);
        map.pack(300);
        packedBeforeUnpacking = 2;
        for (Map<Long, PackedEntry> iterated : List.of(model, map)) {
            assertEquals(
                    400,
                    iterated.keySet().stream().map(iterated::get).distinct().count());
            iterated.values().removeIf(entry -> entry.producerId() % 3 == 0);
            iterated.replaceAll((id, entry) -> Entries.nonTransactional(id, 7));
        }
        assertEquals(List.copyOf(new TreeMap<>(model).values()), Entries.of(map.freeze()));
    }

    @Test
    void a_stream_survives_entries_that_expire_while_it_begins() {
        map.addPacked(Entries.nonTransactionalOnes(0, 10));
        maxListed = () -> {
            long highest = map.packed().count() - 1;
            map.removePacked(List.of(highest));
            return (int) map.packed().count();
        };
        assertFalse(map.values().stream().toList().isEmpty());
    }

    @Test
    void a_limited_iterator_returns_the_unpacked_entries_and_the_highest_packed_ones() {
        maxListed = () -> 3;
        map.addPacked(Entries.nonTransactionalOnes(10, 129));
        map.put(1L, Entries.open(1, 0));
        assertEquals(Set.of(1L, 136L, 137L, 138L), Set.copyOf(map.keySet()));
        assertEquals(List.of(1L), unpackedIds());
    }

    @Test
    void a_block_expires_as_a_whole_only_if_each_of_its_entries_does() {
        for (long timeMs : new long[] {Long.MIN_VALUE, NOW_MS}) {
            map.clear();
            map.addPacked(List.of(Entries.committed(1, 0), Entries.committed(2, timeMs)));
            map.beginExpiry(NOW_MS, 1_000);
            map.endExpiry();
            assertEquals(Set.of(2L), map.keySet());
        }
    }

    @Test
    void packed_entries_expire_by_kafkas_rule_and_leave_the_others_to_kafka() {
        long expirationMs = 1_000;
        // Kafka's subtraction overflows for the first time, so that entry never expires.
        long[] timesMs = {Long.MIN_VALUE, -1, NOW_MS - expirationMs, NOW_MS - expirationMs + 1, Long.MAX_VALUE};
        for (long timeMs : timesMs) {
            map.clear();
            map.addPacked(List.of(Entries.committed(1, timeMs)));
            map.put(2L, Entries.committed(2, 0));
            map.beginExpiry(NOW_MS, expirationMs);
            assertEquals(Set.of(2L), map.keySet());
            map.entrySet().removeIf(entry -> true);
            map.endExpiry();
            assertEquals(NOW_MS - timeMs >= expirationMs ? Set.of() : Set.of(1L), map.keySet(), "time " + timeMs);
        }
    }

    @Test
    void the_keys_contain_an_entry_that_a_limited_iterator_leaves_out() {
        maxListed = () -> 0;
        map.addPacked(Entries.nonTransactionalOnes(0, 10));
        assertTrue(map.keySet().contains(3L));
        assertFalse(map.keySet().contains(10L));
        assertEquals(0, map.unpackedCount());
    }

    @Test
    void an_iterator_keeps_the_contract_of_its_interface() {
        maxListed = () -> 1;
        map.addPacked(Entries.nonTransactionalOnes(0, 2));
        Iterator<Long> ids = map.keySet().iterator();
        assertThrows(IllegalStateException.class, ids::remove);
        ids.next();
        ids.remove();
        assertThrows(IllegalStateException.class, ids::remove);
        assertThrows(NoSuchElementException.class, ids::next);
        assertEquals(1, map.size());
    }

    @Test
    void an_entry_that_is_removed_during_its_look_up_is_absent() {
        map.addPacked(Entries.nonTransactionalOnes(0, 10));
        removedBeforeUnpacking = List.of(3L);
        assertNull(map.get(3L));
        assertEquals(9, map.size());
    }
}
