package io.tollgate.kafka.store.ids;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PackedIdsTest {
    private static final List<String> PARTS = List.of("", "a", "ab", "\0", "\u00ff", "\u20ac", "\ud83d\ude00", "-1");
    private static final long[] EXTREMES = {0, -1, 1, Long.MIN_VALUE, Long.MAX_VALUE};

    static IntStream seeds() {
        return IntStream.range(0, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void any_names_and_values_behave_as_in_a_hash_map(int seed) {
        Random random = new Random(seed);
        List<String> names =
                IntStream.range(0, 1_500).mapToObj(n -> name(random)).toList();
        PackedIds packed = new PackedIds();
        Map<String, long[]> model = new HashMap<>();
        Queue<IdBlock> snapshot = packed.snapshot();
        Map<String, String> atSnapshot = Map.of();
        for (int step = 0; step < 6_000; step++) {
            String name = names.get(random.nextInt(names.size()));
            byte[] key = IdRow.keyOf(name);
            assertArrayEquals(model.get(name), packed.get(key), name);
            if (random.nextInt(3) == 0) {
                assertEquals(model.remove(name) != null, packed.remove(key));
            } else {
                long[] values = values(random);
                assertEquals(model.put(name, values) != null, packed.put(key, values));
            }
            if (step % 1_000 == 999) {
                assertEquals(atSnapshot, texts(snapshot), "later changes must not reach a snapshot");
                snapshot = packed.snapshot();
                atSnapshot = model.entrySet().stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, row -> Arrays.toString(row.getValue())));
            }
        }
        model.keySet().forEach(name -> assertTrue(packed.remove(IdRow.keyOf(name))));
        assertTrue(packed.isEmpty());
        assertEquals(0, packed.heapBytes());
    }

    private static String name(Random random) {
        StringBuilder name = new StringBuilder(random.nextInt(100) == 0 ? "long".repeat(5_000) : "");
        random.ints(random.nextInt(7), 0, PARTS.size()).forEach(part -> name.append(PARTS.get(part)));
        return name.toString();
    }

    private static long[] values(Random random) {
        return random.longs(IdForm.MAX_VALUES)
                .map(any -> any % 2 == 0 ? EXTREMES[random.nextInt(EXTREMES.length)] : any >> random.nextInt(64))
                .toArray();
    }

    private static Map<String, String> texts(Queue<IdBlock> blocks) {
        return blocks.stream()
                .flatMap(block -> block.rows().stream())
                .collect(Collectors.toMap(IdRow::name, row -> Arrays.toString(row.values())));
    }

    @Test
    void flinks_names_take_a_sixteenth_of_kafkas_objects_and_random_ones_little_more_than_their_text() {
        double flink = bytesEach(n -> "orders-sink-" + n % 50 + "-" + n / 50);
        assertTrue(flink < IdTotals.PACKED_BYTES + 2, flink + " bytes");
        Random random = new Random(1);
        double uuids = bytesEach(n -> new UUID(random.nextLong(), random.nextLong()).toString());
        assertTrue(uuids < IdTotals.PACKED_BYTES + 36, uuids + " bytes");
    }

    private static double bytesEach(IntFunction<String> names) {
        int count = 50_000;
        PackedIds packed = new PackedIds();
        for (int n = 0; n < count; n++) {
            long timeMs = 1_800_000_000_000L + 20L * n;
            packed.put(IdRow.keyOf(names.apply(n)), new long[] {timeMs, timeMs - 1_000, n, 1, 1, -1, 900_000, 2});
        }
        return (double) packed.heapBytes() / count;
    }
}
