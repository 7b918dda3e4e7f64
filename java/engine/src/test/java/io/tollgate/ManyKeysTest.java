package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many keys in one call. */
class ManyKeysTest {
    private static final long HOUR = 3_600_000;

    /** These engines answer alike, because they have the same seed. */
    private static Tollgate twin() {
        return Tollgate.create(
                TollgateConfig.builder().seed(42).defaultQuota(400, 1.0).build());
    }

    /** The keys repeat within a call and between calls, and in the end the quota is used up. */
    @ParameterizedTest(name = "with a source: {0}, in place: {1}")
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void the_answers_are_those_of_one_call_for_each_key(boolean hasSource, boolean inPlace) {
        SplittableRandom random = new SplittableRandom(1);
        Set<Integer> kinds = new HashSet<>();
        try (Tollgate single = twin();
                Tollgate many = twin()) {
            Principal ofSingle = single.intern("alice", 0);
            Principal ofMany = many.intern("alice", 0);
            long now = 0;
            for (int count : new int[] {0, 1, 63, 64, 65, 255, 256, 257, 1000}) {
                now += 1000;
                int offset = random.nextInt(5);
                long source = random.nextLong(-1, 1);
                long[] keys = random.longs(offset + count + 2, -700, 700).toArray();
                long[] decisions = inPlace ? keys : random.longs(keys.length).toArray();
                long[] expected = decisions.clone();
                for (int i = offset; i < offset + count; i++) {
                    expected[i] = hasSource
                            ? single.trackFrom(ofSingle, source, keys[i], now)
                            : single.track(ofSingle, keys[i], now);
                    kinds.add(Decision.kind(expected[i]));
                }
                if (hasSource) {
                    many.trackManyFrom(ofMany, source, keys, offset, count, now, decisions);
                } else {
                    many.trackMany(ofMany, keys, offset, count, now, decisions);
                }
                assertArrayEquals(expected, decisions, count + " keys");
            }
        }
        assertEquals(Set.of(Decision.KNOWN, Decision.ADMITTED, Decision.THROTTLED), kinds);
    }

    @Test
    void the_short_forms_take_the_whole_arrays() {
        try (Tollgate gate = twin()) {
            Principal alice = gate.intern("alice", 0);
            long[] decisions = new long[2];
            gate.trackMany(alice, new long[] {1, 2}, 0, decisions);
            assertArrayEquals(new long[] {Decision.ADMITTED, Decision.ADMITTED}, decisions);
            gate.trackManyFrom(alice, 7, new long[] {3, 2}, 0, decisions);
            assertArrayEquals(new long[] {Decision.ADMITTED, Decision.KNOWN}, decisions);
            assertEquals(7, gate.sources(alice, 0).get(0).source());
        }
    }

    @Test
    void wrong_arrays_are_refused_before_anything_is_decided() {
        try (Tollgate gate = twin()) {
            Principal alice = gate.intern("alice", 0);
            long[] keys = LongStream.range(0, 300).toArray();
            long[] shorter = new long[299];
            assertThrows(NullPointerException.class, () -> gate.trackMany(alice, null, 0, keys));
            assertThrows(NullPointerException.class, () -> gate.trackMany(alice, keys, 0, 1, 0, null));
            assertThrows(IllegalArgumentException.class, () -> gate.trackMany(alice, keys, 0, shorter));
            assertThrows(IllegalArgumentException.class, () -> gate.trackManyFrom(alice, 7, shorter, 0, keys));
            for (int[] part : new int[][] {{-1, 1}, {0, -1}, {0, 300}, {299, 1}, {1, Integer.MAX_VALUE}}) {
                assertThrows(
                        IndexOutOfBoundsException.class,
                        () -> gate.trackMany(alice, keys, part[0], part[1], 0, shorter));
                assertThrows(
                        IndexOutOfBoundsException.class,
                        () -> gate.trackManyFrom(alice, 7, shorter, part[0], part[1], 0, keys));
            }
            assertEquals(0, gate.stats(alice, 0).admitted());
        }
    }

    @Test
    void dropped_principals_faults_and_a_closed_engine_are_answered_as_for_one_key() {
        Tollgate gate = twin();
        Principal alice = gate.intern("alice", 0);
        long[] keys = {1, 2};
        long[] decisions = new long[2];
        gate.trackMany(alice, keys, 0, decisions);
        assertEquals(1, gate.sweep(3 * HOUR));
        gate.trackMany(alice, keys, 3 * HOUR, decisions);
        assertArrayEquals(new long[] {Decision.ADMITTED, Decision.ADMITTED}, decisions);
        gate.trackMany(0, alice, alice.handle(), false, 0, keys, 0, 2, 0, decisions);
        assertArrayEquals(new long[] {Decision.FAULT, Decision.FAULT}, decisions);
        gate.close();
        assertThrows(IllegalStateException.class, () -> gate.trackMany(alice, keys, 0, decisions));
        assertThrows(IllegalStateException.class, () -> gate.trackManyFrom(alice, 7, keys, 0, decisions));
    }

    /** The library takes 256 keys at a time, and finds the principal anew for each chunk. */
    @Test
    void a_dropped_principal_keeps_its_quota_over_many_chunks() {
        try (Tollgate single = twin();
                Tollgate many = twin()) {
            Principal ofSingle = single.intern("alice", 0);
            Principal ofMany = many.intern("alice", 0);
            single.track(ofSingle, 0, 0);
            many.track(ofMany, 0, 0);
            assertEquals(2, single.sweep(3 * HOUR) + many.sweep(3 * HOUR));

            long[] keys =
                    LongStream.range(0, 100 * 256 + 1).map(key -> key % 1_000).toArray();
            long[] expected = LongStream.of(keys)
                    .map(key -> single.track(ofSingle, key, 3 * HOUR))
                    .toArray();
            many.trackMany(ofMany, keys, 3 * HOUR, keys);
            assertArrayEquals(expected, keys);
            assertEquals(400, many.stats(ofMany, 3 * HOUR).admitted());
        }
    }

    @Test
    void a_call_allocates_nothing() {
        try (Tollgate gate = twin()) {
            Principal alice = gate.intern("alice", 0);
            long[] keys = LongStream.range(0, 600).toArray();
            long[] decisions = new long[keys.length];
            Runnable calls = () -> {
                for (int call = 0; call < 1_000; call++) {
                    gate.trackMany(alice, keys, 0, decisions);
                    gate.trackManyFrom(alice, 7, keys, 0, decisions);
                }
            };
            calls.run();
            assertEquals(0, Memory.allocated(calls));
            assertTrue(Decision.isKnown(decisions[0]));
        }
    }
}
