package io.tollgate.kafka.store.block;

import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.LastBatches;
import io.tollgate.kafka.store.map.PackedEntries;
import io.tollgate.kafka.store.map.ProducerMap;
import io.tollgate.kafka.store.map.ProducerMapTest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** Entries for tests. */
public final class Entries {
    public static final long NOW_MS = 1_800_000_000_000L;

    private static final long[] LONGS = {0, 1, -1, 63, 64, -64, -65, 1L << 62, Long.MAX_VALUE, Long.MIN_VALUE};
    private static final int[] INTS = {0, 1, -1, Short.MAX_VALUE, Short.MIN_VALUE, Integer.MAX_VALUE, Integer.MIN_VALUE
    };

    private Entries() {}

    /** Returns the entry of a non-transactional producer that has written one record. */
    public static PackedEntry nonTransactional(long producerId, long offset) {
        return new PackedEntry(producerId, (short) 0, -1, NOW_MS, -1, new long[] {0, offset, 0, NOW_MS});
    }

    /** Returns non-transactional entries with consecutive IDs. Each has its ID as its offset. */
    public static List<PackedEntry> nonTransactionalOnes(long firstId, long count) {
        return LongStream.range(firstId, firstId + count)
                .mapToObj(id -> nonTransactional(id, id))
                .toList();
    }

    public static PackedEntry committed(long producerId, long markerMs) {
        return new PackedEntry(producerId, (short) 1, 0, markerMs, -1, new long[0]);
    }

    public static PackedEntry open(long producerId, long offset) {
        return new PackedEntry(producerId, (short) 0, -1, NOW_MS, offset, new long[] {0, offset, 0, NOW_MS});
    }

    /** Returns a random entry that can be packed. Each field may have any value of its type. */
    public static PackedEntry extreme(long producerId, Random random) {
        long[] batches = new long[random.nextInt(6) * PackedEntry.FIELDS];
        for (int at = 0; at < batches.length; at += PackedEntry.FIELDS) {
            batches[at + PackedEntry.LAST_SEQUENCE] = anyInt(random);
            batches[at + PackedEntry.LAST_OFFSET] = anyLong(random);
            batches[at + PackedEntry.OFFSET_DELTA] = anyInt(random);
            batches[at + PackedEntry.TIME] = anyLong(random);
        }
        return new PackedEntry(producerId, (short) anyInt(random), anyInt(random), anyLong(random), -1, batches);
    }

    /**
     * Returns up to {@code maxEntries} random entries that can be packed, sorted by producer ID.
     */
    public static List<PackedEntry> extremeOnes(int maxEntries, Random random) {
        TreeMap<Long, PackedEntry> entries = new TreeMap<>();
        for (int i = 0; i < maxEntries; i++) {
            entries.computeIfAbsent(anyLong(random), id -> extreme(id, random));
        }
        return new ArrayList<>(entries.values());
    }

    public static long anyLong(Random random) {
        return random.nextBoolean() ? LONGS[random.nextInt(LONGS.length)] : random.nextLong() >> random.nextInt(64);
    }

    private static int anyInt(Random random) {
        return random.nextBoolean() ? INTS[random.nextInt(INTS.length)] : random.nextInt() >> random.nextInt(32);
    }

    public static List<PackedEntry> of(PackedEntries packed) {
        List<PackedEntry> entries = new ArrayList<>();
        packed.blocks().forEach(block -> entries.addAll(block.entries()));
        return entries;
    }

    /** Returns all entries, sorted by producer ID. An ID that is in two parts comes twice. */
    public static List<PackedEntry> of(ImmutableEntries immutable) {
        List<PackedEntry> entries = new ArrayList<>(immutable.all());
        entries.sort(PackedEntry.BY_ID);
        return entries;
    }

    public static ImmutableEntries inHeap(List<PackedEntry> unpacked, PackedEntries packed) {
        return new ImmutableEntries(unpacked, packed, List.of(), 0);
    }

    /** Returns an owner that packs nothing. */
    public static ProducerMap.Owner owner() {
        return new ProducerMapTest();
    }

    public static LastBatches lastBatches(List<PackedEntry> unpacked, PackedEntries packed) {
        ProducerMap<PackedEntry> map = new ProducerMapTest().map;
        map.addBlocks(packed.blocks());
        unpacked.forEach(entry -> map.put(entry.producerId(), entry));
        return map.lastBatches(map);
    }
}
