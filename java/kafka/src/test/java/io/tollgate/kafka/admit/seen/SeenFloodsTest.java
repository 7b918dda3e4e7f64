package io.tollgate.kafka.admit.seen;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.LongBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SeenFloodsTest {
    private static final long MINUTE = 60_000;
    private static final long DAY = 1_440 * MINUTE;
    private static final long SCATTER = 1_000;

    private final AtomicLong drops = new AtomicLong();

    private static boolean has(SeenProducers seen, String topic, long id, long nowMs) {
        return seen.contains(id, List.of(topic), Stream::empty, other -> false, nowMs);
    }

    /** docs/quotas.md promises a million IDs for each MiB. */
    @Test
    void a_flood_of_neighbouring_ids_from_several_threads_drops_nobody() {
        SeenProducers seen = new SeenProducers(128 << 20, 1, drops::incrementAndGet);
        LongStream.range(0, 4_000_000).parallel().forEach(id -> seen.add("events", id, id));
        assertEquals(0, drops.get());
        assertTrue(LongStream.range(0, 4_100_000).allMatch(id -> has(seen, "events", id, DAY) == id < 4_000_000));
    }

    @Test
    void a_flood_of_scattered_ids_pushes_out_only_its_own_oldest() {
        SeenProducers seen = new SeenProducers(32 << 20, 2, drops::incrementAndGet);
        for (long number = 0; number < 300_000; number++) {
            seen.add(number % 100 == 0 ? "quiet" : "flooded", number * SCATTER, number * 100);
            assertTrue(number > 15_000 || drops.get() == 0);
        }
        long missing = 0;
        for (long number = 0; number < 300_000; number++) {
            long id = number * SCATTER;
            if (number % 100 == 0) {
                assertTrue(seen.contains(id, List.of("new"), () -> Stream.of("quiet"), topic -> true, DAY));
            } else if (!has(seen, "flooded", id, DAY)) {
                assertTrue(number < 295_000);
                missing++;
            }
            assertFalse(has(seen, "flooded", id + 1, DAY));
        }
        assertTrue(missing > 250_000 && drops.get() >= missing, missing + " missing, " + drops + " counted");
    }

    @Test
    void a_table_keeps_its_bound_and_differs_from_a_map_only_after_it_has_said_so() {
        record Bitmap(long bits, long changedMs) {}
        Set<Boolean> outcomes = new HashSet<>();
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            long mostBytes = 1_000 + random.nextInt(20_000);
            long available = random.nextInt(4) == 0 ? random.nextInt(2_000) : mostBytes;
            AtomicLong given = new AtomicLong();
            BitmapTable table = new BitmapTable(mostBytes, bytes -> {
                assertTrue(given.get() + bytes <= mostBytes);
                if (given.get() + bytes > available) {
                    return null;
                }
                given.addAndGet(bytes);
                return LongBuffer.allocate(bytes / Long.BYTES);
            });
            long[] hashes = random.longs(1 + random.nextInt(2_000)).toArray();
            Map<Long, Bitmap> model = new HashMap<>();
            long nowMs = random.nextInt() * MINUTE;
            boolean hasAll = true;
            for (int step = 0; step < 2_000; step++) {
                nowMs += random.nextInt(300) * MINUTE;
                long hash = hashes[random.nextInt(hashes.length)];
                Bitmap known = model.get(hash);
                long expected = known != null && nowMs - known.changedMs < 30 * DAY ? known.bits : 0;
                long found = table.get(hash, nowMs);
                assertEquals(expected, hasAll ? found : found | expected, "seed " + seed);
                long bit = 1L << random.nextInt(64);
                // A slow thread has read the clock earlier.
                hasAll &= table.add(hash, random.nextInt(64), bit, nowMs - random.nextInt(2) * MINUTE);
                model.put(hash, new Bitmap(expected | bit, nowMs));
            }
            outcomes.add(hasAll);
        }
        assertEquals(Set.of(true, false), outcomes);
    }
}
