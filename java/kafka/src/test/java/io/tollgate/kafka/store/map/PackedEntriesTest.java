package io.tollgate.kafka.store.map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.PackedEntries.Range;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedEntriesTest {
    /** A number of entries that takes three pages. */
    private static final int MANY = 40_000;

    private static final Range ALL = new Range(Long.MIN_VALUE, Long.MAX_VALUE);

    private final Random random = new Random(2);
    private final TreeMap<Long, PackedEntry> model = new TreeMap<>();
    private PackedEntries packed = PackedEntries.EMPTY;

    private void add(List<PackedEntry> entries) {
        packed = packed.with(entries);
        entries.forEach(entry -> model.put(entry.producerId(), entry));
    }

    private void addBlocks(List<PackedEntry> entries) {
        packed = packed.withBlocks(PackedEntries.EMPTY.with(entries).blocks());
        entries.forEach(entry -> model.put(entry.producerId(), entry));
    }

    private void removeBlocks(Predicate<Block> shouldRemove) {
        for (Block block : packed.blocks().stream().filter(shouldRemove).toList()) {
            block.entries().forEach(entry -> model.remove(entry.producerId()));
        }
        packed = packed.withoutBlocks(shouldRemove);
    }

    private void remove(Range range, Predicate<PackedEntry> shouldRemove) {
        Map<Long, PackedEntry> inRange = model.subMap(range.firstId(), true, range.lastId(), true);
        List<PackedEntry> asked = new ArrayList<>();
        packed = packed.without(range, entry -> asked.add(entry) && shouldRemove.test(entry));
        assertEquals(List.copyOf(inRange.values()), asked);
        inRange.values().removeIf(shouldRemove);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MANY})
    void it_behaves_like_a_sorted_map(int atFirst) throws ReflectiveOperationException {
        add(Entries.nonTransactionalOnes(0, atFirst));
        LongSupplier ids = () -> random.nextInt(4) == 0 ? Entries.anyLong(random) : random.nextInt(atFirst + 600);
        for (int step = 1; step <= 400; step++) {
            long id = ids.getAsLong();
            switch (random.nextInt(6)) {
                case 0 -> remove(new Range(id, id), entry -> true);
                case 1 -> {
                    int keptOfHundred = random.nextInt(100);
                    long lastId = Math.max(id, id + random.nextInt(atFirst / 8 + 300));
                    remove(new Range(id, lastId), entry -> Math.floorMod(entry.hashCode(), 100) >= keptOfHundred);
                }
                case 2 -> add(Entries.nonTransactionalOnes(random.nextInt(atFirst + 600), random.nextInt(400)));
                case 3 -> addBlocks(Entries.nonTransactionalOnes(random.nextInt(atFirst + 600), random.nextInt(400)));
                case 4 -> removeBlocks(block -> block.firstId() >= id && block.firstId() <= id + 300);
                default -> {
                    // In no order, and some IDs twice.
                    List<PackedEntry> entries = new ArrayList<>();
                    random.ints(20).forEach(any -> entries.add(Entries.extreme(ids.getAsLong(), random)));
                    add(entries);
                }
            }
            assertEquals(model.size(), packed.count());
            for (long asked : new long[] {id - 1, id, id + 1, Long.MIN_VALUE, Long.MAX_VALUE}) {
                assertEquals(model.get(asked), packed.find(asked));
                assertEquals(model.containsKey(asked), packed.contains(asked));
            }
            if (step % 100 == 0) {
                assertEquals(List.copyOf(model.values()), Entries.of(packed));
                assertTrue(packed.heapBytes() >= realBytes(packed) - realBytes(PackedEntries.EMPTY));
            }
        }
        remove(ALL, entry -> true);
        assertTrue(packed.isEmpty());
        assertEquals(0, packed.heapBytes());
    }

    @Test
    void a_change_leaves_the_earlier_run_as_it_was() {
        add(Entries.nonTransactionalOnes(0, 1_000));
        PackedEntries earlier = packed;
        add(List.of(Entries.nonTransactional(500, 7_000)));
        remove(new Range(0, 300), entry -> true);
        assertEquals(Entries.nonTransactionalOnes(0, 1_000), Entries.of(earlier));
    }

    @Test
    void stored_blocks_may_follow_the_run_or_overlap_it() {
        int next = 0;
        for (int step = 0; step < 300; step++) {
            int first = next + random.nextInt(-2, 3);
            int count = random.nextInt(1, random.nextBoolean() ? 20 : 500);
            addBlocks(Entries.nonTransactionalOnes(first, count));
            next = first + count;
        }
        assertEquals(List.copyOf(model.values()), Entries.of(packed));
        assertEquals(model.size(), packed.count());
    }

    @Test
    void an_open_transaction_is_never_packed() {
        assertThrows(IllegalArgumentException.class, () -> add(List.of(Entries.open(1, 0))));
    }

    @Test
    void ranges_cover_the_matching_blocks_and_no_others() {
        add(Entries.nonTransactionalOnes(0, MANY));
        Predicate<Block> matches = block -> block.firstId() % 5_000 < 3_000;
        List<Range> ranges = packed.ranges(matches);
        for (Block block : packed.blocks()) {
            long covering = ranges.stream()
                    .filter(range -> range.firstId() <= block.firstId() && block.lastId() <= range.lastId())
                    .count();
            assertEquals(matches.test(block) ? 1 : 0, covering);
        }
    }

    @Test
    void producers_that_write_once_take_at_most_16_bytes_each_even_after_most_are_removed() {
        for (int first = 0; first < MANY; first += 50) {
            add(Entries.nonTransactionalOnes(first, 50));
        }
        assertTrue(packed.heapBytes() <= 6 * packed.count(), packed.heapBytes() + " bytes");
        for (Range range : packed.ranges(block -> true)) {
            remove(range, entry -> entry.producerId() % 100 != 0);
        }
        assertTrue(packed.heapBytes() <= 16 * packed.count(), packed.heapBytes() + " bytes");
    }

    /**
     * Returns the bytes that an object and all that it references take in HotSpot's largest layout,
     * which has no compressed pointers.
     */
    private static long realBytes(Object object) throws ReflectiveOperationException {
        int header = 16;
        if (object instanceof byte[] bytes) {
            return header + aligned(bytes.length);
        }
        if (object instanceof List<?> list) {
            long bytes = header + 16 + header + 8L * list.size();
            for (Object item : list) {
                bytes += realBytes(item);
            }
            return bytes;
        }
        long own = header;
        long reached = 0;
        for (Field field : object.getClass().getDeclaredFields()) {
            if (!Modifier.isStatic(field.getModifiers())) {
                field.setAccessible(true);
                own += field.getType() == int.class ? 4 : 8;
                reached += field.getType().isPrimitive() ? 0 : realBytes(field.get(object));
            }
        }
        return aligned(own) + reached;
    }

    private static long aligned(long bytes) {
        return (bytes + 7) / 8 * 8;
    }
}
