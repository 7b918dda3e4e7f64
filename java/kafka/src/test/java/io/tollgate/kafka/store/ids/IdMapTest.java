package io.tollgate.kafka.store.ids;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.kafka.store.ids.FakeIds.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdMapTest {
    private final FakeIds ids = new FakeIds();
    private final IdMap map = ids.map;

    @Test
    void a_load_packs_each_finished_id_and_keeps_its_latest_record() {
        ids.load(1_000);
        Id open = new Id("id-1", 7, 7);
        open.isOpen = true;
        map.put("id-1", open);
        map.put("id-2", new Id("id-2", 8, 8));
        map.remove("id-3");

        assertEquals(List.of(open), List.copyOf(map.values()), "what Kafka's own walks see");
        assertEquals(998, map.totals().packed());
        assertEquals(999, map.size());
        assertSame(open, ids.get("id-1"));
        assertEquals(8, ids.get("id-2").epoch);
        assertNull(ids.get("id-3"));
    }

    @Test
    void a_load_that_cannot_pack_keeps_the_object_and_does_not_throw() {
        ids.load(2);
        ids.errorInPacking = new OutOfMemoryError();
        Id newer = new Id("id-1", 9, 9);
        map.put("id-1", newer);

        assertEquals(List.of(ids.errorInPacking), ids.failures);
        assertSame(newer, ids.get("id-1"));
        assertEquals(2, map.size());
    }

    @Test
    void a_packed_id_is_not_new() {
        ids.load(10);
        assertEquals(5, ((Id) map.putIfAbsent("id-5", new Id("id-5", 0, -1))).epoch);
        assertNull(map.putIfAbsent("other", new Id("other", 0, 0)));
        assertEquals(11, map.size());
    }

    @Test
    void an_id_stays_unpacked_until_its_thread_looks_up_another() {
        ids.load(2);
        Id held = ids.get("id-0");
        assertEquals(0, map.packFinished(10));
        assertTrue(held.bump());

        ids.get("id-1");
        assertFalse(held.bump(), "a packed ID's old object must refuse a change");
        assertNotSame(held, ids.get("id-0"));
        assertEquals(1, ids.get("id-0").epoch);
    }

    @Test
    void an_id_is_not_packed_while_kafka_has_its_lock() {
        ids.packs = false;
        Id locked = new Id("locked", 0, 0);
        map.put("locked", locked);
        locked.lock.lock();
        assertEquals(0, map.packFinished(10));
        locked.lock.unlock();
        assertEquals(1, map.packFinished(10));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void no_change_is_lost_beside_packing_and_only_a_forced_race_needs_a_retry(boolean races) throws Exception {
        int names = 8;
        int changes = 5_000;
        ids.load(names);
        List<Callable<Integer>> threads = new ArrayList<>();
        for (int seed = 0; seed < 32; seed++) {
            Random random = new Random(seed);
            threads.add(() -> {
                int retries = 0;
                for (int done = 0; done < changes; ) {
                    ids.races = races && random.nextBoolean();
                    Id id = ids.get("id-" + random.nextInt(names));
                    map.packFinished(names);
                    boolean isChanged = id.bump();
                    done += isChanged ? 1 : 0;
                    retries += isChanged ? 0 : 1;
                    assertTrue(races || retries == 0, "an ID was packed while its thread held it");
                    assertTrue(retries < 100 * changes, "a retry keeps finding the packed ID's old object");
                }
                return retries;
            });
        }
        int retries = 0;
        ExecutorService pool = Executors.newCachedThreadPool();
        for (Future<Integer> thread : pool.invokeAll(threads)) {
            retries += thread.get();
        }
        pool.shutdown();

        long raised = IntStream.range(0, names)
                .mapToLong(n -> ids.get("id-" + n).epoch - n)
                .sum();
        assertEquals(threads.size() * changes, raised);
        assertEquals(races, retries > 0, retries + " retries");
        assertEquals(names, map.size());
    }

    @Test
    void a_listing_shows_each_id_once_in_pages_and_unpacks_none() throws Exception {
        ids.load(10_000);
        ids.get("id-7");
        IdListing.Snapshot snapshot = IdListing.snapshot(map);
        List<String> listed = new ArrayList<>(walk(snapshot.unpacked()));
        // It moves from the table into a block, and another ID moves the other way.
        ids.get("id-9999");
        while (snapshot.hasMorePacked()) {
            List<String> page = walk(snapshot.nextPacked());
            assertTrue(page.size() < 2_000, page.size() + " IDs");
            listed.addAll(page);
        }
        assertEquals(
                IntStream.range(0, 10_000).mapToObj(n -> "id-" + n).sorted().toList(),
                listed.stream().sorted().toList());
        assertEquals(1, map.totals().unpacked());
    }

    private List<String> walk(List<Object> page) throws Exception {
        return IdListing.show(page, () -> {
            List<String> names = new ArrayList<>();
            map.forEach((name, id) -> names.add(name));
            return names;
        });
    }

    @Test
    void an_expiry_unpacks_a_limited_number_and_waits_for_their_tombstones() {
        ids.load(10_000);
        IdExpiry pass = new IdExpiry(List.of(map), 8_999);
        Runnable kafkasExpiry = () -> {
            assertEquals(0, map.packFinished(10_000), "Kafka must still see them");
            map.values().forEach(ids::retire);
        };
        boolean goesOn = true;
        while (goesOn) {
            goesOn = pass.round(List.of(map), 100 * IdMap.ID_BYTES, kafkasExpiry);
            long unpacked = map.totals().unpacked();
            assertTrue(unpacked < 250, unpacked + " IDs");
            pass.round(List.of(map), 100 * IdMap.ID_BYTES, kafkasExpiry);
            assertEquals(unpacked, map.totals().unpacked());
            List.copyOf(map.values()).forEach(id -> map.remove(ids.nameOf(id)));
        }
        assertEquals(1_000, map.size());
        assertNull(ids.get("id-8999"));
        assertEquals(9_000, ids.get("id-9000").epoch);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_expiry_ends_at_its_first_failed_round_and_leaves_its_ids_packed(boolean tickComesFirst) {
        ids.load(10_000);
        IdExpiry pass = new IdExpiry(List.of(map), 9_999);
        assertTrue(pass.round(List.of(map), 1, () -> map.values().forEach(ids::retire)));
        // Kafka could not write the tombstones.
        map.values().forEach(id -> ((Id) id).isRetired = false);
        if (tickComesFirst) {
            assertTrue(map.packFinished(10_000) > 0);
        }

        assertFalse(pass.round(List.of(map), 1, () -> fail("a further round")));
        assertEquals(10_000, map.totals().packed());
    }

    @Test
    void an_id_that_is_used_again_does_not_end_an_expiry() {
        ids.load(10_000);
        IdExpiry pass = new IdExpiry(List.of(map), 9_999);
        runToItsEnd(pass, List.of(map), () -> {
            ids.get("id-0").updatedMs = 20_000;
            removeUpTo(map, 9_999);
        });
        assertEquals(1, map.size());
    }

    @Test
    void a_partition_that_keeps_failing_does_not_keep_another_from_expiring() {
        FakeIds healthy = new FakeIds();
        ids.load(10_000);
        healthy.load(10_000);
        List<IdMap> maps = List.of(map, healthy.map);
        for (int check = 0; check < 2; check++) {
            runToItsEnd(new IdExpiry(maps, 9_999), maps, () -> removeUpTo(healthy.map, 9_999));
        }
        assertEquals(0, healthy.map.size());
        assertEquals(10_000, map.totals().packed());
    }

    private static void runToItsEnd(IdExpiry pass, List<IdMap> maps, Runnable kafkasExpiry) {
        for (int round = 0; pass.round(maps, 1, kafkasExpiry); round++) {
            assertTrue(round < 1_000, "the pass does not end");
        }
    }

    private static void removeUpTo(IdMap from, long timeMs) {
        for (Object id : List.copyOf(from.values())) {
            if (((Id) id).updatedMs <= timeMs) {
                from.remove(((Id) id).name);
            }
        }
    }

    @Test
    void an_expiry_ends_if_kafka_drops_the_partition() {
        ids.load(10_000);
        IdExpiry pass = new IdExpiry(List.of(map), Long.MAX_VALUE);
        assertTrue(pass.round(List.of(map), 1, () -> map.values().forEach(ids::retire)));
        assertFalse(pass.round(List.of(), 1, () -> {}));
    }
}
