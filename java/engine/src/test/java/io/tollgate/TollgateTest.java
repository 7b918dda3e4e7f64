package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** The engine's behaviour as Java code sees it. */
class TollgateTest {
    private static final long HOUR = 3_600_000;

    private static Tollgate unlimited() {
        return Tollgate.create(TollgateConfig.builder().build());
    }

    private static Tollgate limited(double perHour) {
        return Tollgate.create(
                TollgateConfig.builder().defaultQuota(perHour, 1.0).build());
    }

    @Test
    void admitted_once_then_known_and_throttled_beyond_the_quota() {
        try (Tollgate gate = limited(2)) {
            int alice = gate.intern("alice", 0);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 1, 0)));
            assertEquals(Decision.KNOWN, Decision.kind(gate.track(alice, 1, 0)));
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 2, 0)));
            assertEquals(Decision.THROTTLED, Decision.kind(gate.track(alice, 3, 0)));
            assertFalse(gate.contains(alice, 3, 0), "a throttled ID is not remembered");
            assertEquals(Decision.KNOWN, Decision.kind(gate.track(alice, 2, 0)));
        }
    }

    @Test
    void a_windowed_quota_admits_a_windows_worth_in_any_window() {
        var config = TollgateConfig.builder()
                .windowMs(8_000)
                .defaultQuota(3_600, 1.0)
                .limiter(Limiter.WINDOWED)
                .build();
        try (Tollgate gate = Tollgate.create(config)) {
            int alice = gate.intern("alice", 0);
            long admitted = 0;
            for (long pid = 0; pid < 8_000; pid++) {
                // The first eight at once; a bucket would admit another each second.
                admitted += Decision.isAdmitted(gate.track(alice, pid, pid)) ? 1 : 0;
            }
            assertEquals(8, admitted);
        }
    }

    /** Ten keys an hour: after the burst, one comes every six minutes. */
    @Test
    void a_wait_is_told_in_milliseconds() {
        try (Tollgate gate = limited(10)) {
            int alice = gate.intern("alice", 0);
            assertEquals(0, gate.waitMs(alice, 9, 0));
            assertEquals(HOUR / 5, gate.waitMs(alice, 11, 0));
            assertEquals(2_000 * HOUR, gate.waitMs(alice, 20_009, 0), "more than 32 bits");
            for (long key = 0; key < 10; key++) {
                gate.trackFrom(alice, 7, key, 0);
            }
            assertEquals(0, gate.waitMsFrom(alice, 8, 0, 0));
            long waitMs = gate.waitMsFrom(alice, 7, 0, 0);
            assertTrue(Decision.isThrottled(gate.trackFrom(alice, 7, 10, waitMs / 2)));
            assertTrue(Decision.isAdmitted(gate.trackFrom(alice, 7, 10, waitMs)));
            gate.sweep(3 * HOUR);
            assertEquals(Tollgate.STALE, gate.waitMs(alice, 0, 3 * HOUR));
            assertEquals(Tollgate.STALE, gate.waitMsFrom(alice, 7, 0, 3 * HOUR));
        }
    }

    @Test
    void a_handle_has_its_name_until_it_is_stale() {
        try (Tollgate gate = unlimited()) {
            String name = "zo\u00eb \ud83d\ude00";
            int handle = gate.intern(name, 0);
            assertEquals(name, gate.name(handle));
            gate.sweep(3 * HOUR);
            assertNull(gate.name(handle));
        }
    }

    @Test
    void every_long_is_a_pid() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            for (long pid : new long[] {0, -1, Long.MIN_VALUE, Long.MAX_VALUE, 1L << 32}) {
                assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, pid, 0)), () -> "ID " + pid);
                assertTrue(gate.contains(alice, pid, 0));
            }
        }
    }

    @Test
    void known_for_a_window_less_a_layer_and_forgotten_after_a_window() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 1, 1_000)));
            assertTrue(gate.contains(alice, 1, 1_000 + HOUR * 3 / 4));
            assertFalse(gate.contains(alice, 1, 1_001 + HOUR));
        }
    }

    /** Guava's Bloom filter once counted 10,892 new keys here instead of 10,000. */
    @Test
    void each_key_is_admitted_once_by_racing_threads() throws Exception {
        int threads = 4;
        int keys = 10_000;
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            CyclicBarrier start = new CyclicBarrier(threads);
            List<Future<int[]>> running = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                Callable<int[]> race = () -> {
                    int[] admitted = new int[keys];
                    start.await();
                    for (int key = 0; key < keys; key++) {
                        long decision = gate.track(alice, key, key / 100);
                        if (Decision.isAdmitted(decision)) {
                            admitted[key]++;
                        } else if (!Decision.isKnown(decision)) {
                            throw new AssertionError(Decision.toString(decision));
                        }
                    }
                    return admitted;
                };
                running.add(pool.submit(race));
            }
            int[] times = new int[keys];
            for (Future<int[]> race : running) {
                int[] admitted = race.get();
                for (int key = 0; key < keys; key++) {
                    times[key] += admitted[key];
                }
            }
            assertEquals(0, Arrays.stream(times).filter(count -> count > 1).count(), "keys admitted twice");
            long missed = Arrays.stream(times).filter(count -> count == 0).count();
            assertTrue(missed <= keys / 500, () -> missed + " keys taken for known, at a false-positive rate of 0.001");
            assertEquals(keys - missed, gate.totals(100).stats().admitted());
        } finally {
            pool.shutdownNow();
        }
    }

    @Test
    void idle_principals_are_swept_and_their_handles_are_stale() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            gate.track(alice, 1, 0);
            assertArrayEquals(new String[] {"alice"}, gate.principals());
            assertEquals(0, gate.sweep(HOUR / 4));
            assertTrue(gate.isLive(alice));
            assertEquals(1, gate.sweep(3 * HOUR));
            assertFalse(gate.isLive(alice));
            assertEquals(0, gate.principals().length);
            assertEquals(Decision.STALE, Decision.kind(gate.track(alice, 1, 3 * HOUR)));
            assertEquals(Decision.STALE, Decision.kind(gate.touch(alice, 1, 3 * HOUR)));
            assertEquals(Decision.STALE, Decision.kind(gate.remember(alice, 1, 3 * HOUR)));
            assertFalse(gate.contains(alice, 1, 3 * HOUR));
            assertNull(gate.stats(alice, 3 * HOUR));
            int again = gate.intern("alice", 3 * HOUR);
            assertNotEquals(alice, again);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(again, 1, 3 * HOUR)));
        }
    }

    @Test
    void a_wait_behind_others_is_predicted_and_costs_nothing() {
        for (Limiter limiter : Limiter.values()) {
            // The quota allows one each second, and four at once.
            try (Tollgate gate = Tollgate.create(TollgateConfig.builder()
                    .windowMs(4_000)
                    .limiter(limiter)
                    .defaultQuota(3_600, 1.0)
                    .build())) {
                int alice = gate.intern("alice", 0);
                assertEquals(0, gate.waitMs(alice, 3, 0));
                for (long pid = 0; pid < 4; pid++) {
                    assertEquals(0, gate.waitMs(alice, 0, 0));
                    gate.track(alice, pid, 0);
                }
                // IDs that came together also leave the window together.
                long next = limiter == Limiter.WINDOWED ? 4_000 : 1_000;
                long last = limiter == Limiter.WINDOWED ? 4_000 : 3_000;
                assertEquals(next, gate.waitMs(alice, 0, 0));
                assertEquals(next - 400, gate.waitMs(alice, 0, 400));
                assertEquals(last, gate.waitMs(alice, 2, 0));
                assertEquals(0, gate.waitMs(alice, 0, next));
                assertEquals(0, gate.stats(alice, 0).throttled());
                assertTrue(Decision.isAdmitted(gate.track(alice, 9, next)));
                gate.sweep(20_000);
                assertEquals(Tollgate.STALE, gate.waitMs(alice, 0, 20_000));
            }
        }
    }

    @Test
    void a_source_that_took_the_quota_leaves_some_to_the_next() {
        try (Tollgate gate = limited(10)) {
            int alice = gate.intern("alice", 0);
            assertEquals(List.of(), gate.sources(alice, 0));
            for (long pid = 0; pid < 10; pid++) {
                assertEquals(0, gate.waitMsFrom(alice, -7, 0, 0));
                assertTrue(Decision.isAdmitted(gate.trackFrom(alice, -7, pid, 0)));
            }
            assertTrue(Decision.isThrottled(gate.trackFrom(alice, -7, 10, 0)));
            long wait = gate.waitMsFrom(alice, -7, 0, 0);
            assertTrue(gate.waitMsFrom(alice, -7, 0, wait / 2) > 0);
            assertEquals(0, gate.waitMsFrom(alice, -7, 0, wait));

            assertEquals(0, gate.waitMsFrom(alice, 8, 0, 0));
            assertTrue(Decision.isAdmitted(gate.trackFrom(alice, 8, 10, 0)));
            List<SourceCount> sources = gate.sources(alice, 0);
            assertEquals(
                    List.of(-7L, 8L), sources.stream().map(SourceCount::source).toList());
            assertEquals(10, sources.get(0).newPids(), 1e-6);

            gate.sweep(3 * HOUR);
            assertTrue(Decision.isStale(gate.trackFrom(alice, 8, 10, 3 * HOUR)));
            assertEquals(Tollgate.STALE, gate.waitMsFrom(alice, 8, 0, 3 * HOUR));
            assertNull(gate.sources(alice, 3 * HOUR));
        }
    }

    @Test
    void principals_beyond_the_maximum_share_one_quota() {
        try (Tollgate gate = Tollgate.create(
                TollgateConfig.builder().maxPrincipals(2).defaultQuota(1, 1.0).build())) {
            gate.intern("alice", 0);
            gate.intern("bob", 0);
            int carol = gate.intern("carol", 0);
            int dave = gate.intern("dave", 0);
            assertEquals(Tollgate.OVERFLOW, carol);
            assertEquals(Tollgate.OVERFLOW, dave);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(carol, 1, 0)));
            assertEquals(Decision.THROTTLED, Decision.kind(gate.track(dave, 2, 0)));
            TollgateTotals totals = gate.totals(0);
            assertEquals(2, totals.principals());
            assertEquals(2, totals.overflowInterns());
        }
    }

    @Test
    void times_below_zero_count_as_zero() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", -1);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 1, Long.MIN_VALUE)));
            assertTrue(gate.contains(alice, 1, HOUR / 2), "a negative time is not the far future");
            assertEquals(Decision.KNOWN, Decision.kind(gate.track(alice, 1, HOUR / 2)));
        }
    }

    @Test
    void stats_of_one_principal_and_of_all() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            int bob = gate.intern("bob", 0);
            gate.setQuota("alice", 2, 1.0, 0);
            for (long pid = 0; pid < 5; pid++) {
                gate.track(alice, pid, 0);
            }
            gate.track(alice, 0, 0);
            gate.track(bob, 0, 0);
            TollgateStats stats = gate.stats(alice, 0);
            assertEquals(1, stats.known());
            assertEquals(2, stats.admitted());
            assertEquals(3, stats.throttled());
            assertEquals(2, stats.livePids());
            assertEquals(2.0, stats.quotaPerHour());
            assertEquals(0.0, stats.tokens());
            assertTrue(stats.bytes() > 0);
            assertTrue(Double.isNaN(gate.stats(bob, 0).quotaPerHour()));
            TollgateTotals totals = gate.totals(0);
            assertEquals(3, totals.stats().admitted());
            assertEquals(3, totals.stats().throttled());
            assertEquals(2, totals.principals());
            assertEquals(0, totals.overflowInterns());
            assertEquals(0, totals.evictedLayers());
            assertTrue(totals.memoryBytes() >= stats.bytes());
            String[] names = gate.principals();
            Arrays.sort(names);
            assertArrayEquals(new String[] {"alice", "bob"}, names);
        }
    }

    /** First one call passes nanoseconds. Then the clock is a day ahead until it is corrected. */
    @Test
    void wrong_times_stop_neither_expiry_nor_refill() {
        long now = 1_800_000_000_000L;
        long hour = 3_600_000;
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", now);
            gate.setQuota("alice", 1, 0.0, now);
            assertTrue(Decision.isAdmitted(gate.track(alice, 1, now)));
            assertTrue(Decision.isKnown(gate.track(alice, 1, now * 1_000_000)));
            assertTrue(Decision.isThrottled(gate.track(alice, 2, now)));
            assertTrue(Decision.isAdmitted(gate.track(alice, 2, now + 24 * hour)));
            for (int minute = 0; minute < 10; minute++) {
                assertTrue(Decision.isThrottled(gate.track(alice, 3, now + minute * 60_000)));
            }
            assertTrue(Decision.isAdmitted(gate.track(alice, 3, now + hour)));
            assertEquals(2, gate.totals(now + 1000 * hour).timeJumps());
            assertTrue(Decision.isKnown(gate.track(alice, 3, now + hour)));
        }
    }

    @Test
    void quota_changes_apply_from_the_next_call_on() {
        try (Tollgate gate = unlimited()) {
            int alice = gate.intern("alice", 0);
            assertTrue(Decision.isAdmitted(gate.track(alice, 1, 0)));
            gate.setQuota("alice", 1, 1.0, 0);
            assertTrue(Decision.isAdmitted(gate.track(alice, 2, 0)));
            assertTrue(Decision.isThrottled(gate.track(alice, 3, 0)));
            gate.setUnlimited("alice", 0);
            assertTrue(Decision.isAdmitted(gate.track(alice, 3, 0)));
            gate.setDefaultQuota(1, 1.0, 0);
            assertTrue(Decision.isAdmitted(gate.track(alice, 4, 0)), "exempted by name");
            gate.clearQuota("alice", 0);
            assertTrue(Decision.isThrottled(gate.track(alice, 6, 0)), "alice's own quota had left nothing");
            gate.clearDefaultQuota(0);
            assertTrue(Decision.isAdmitted(gate.track(alice, 6, 0)));
        }
    }

    @Test
    void the_wait_is_at_least_1_ms_and_at_most_the_maximum() {
        try (Tollgate gate = Tollgate.create(
                TollgateConfig.builder().defaultQuota(1, 0.0).maxThrottleMs(250).build())) {
            int alice = gate.intern("alice", 0);
            gate.track(alice, 0, 0);
            for (long pid = 1; pid <= 1_000; pid++) {
                long wait = Decision.retryAfterMs(gate.track(alice, pid, 0));
                assertTrue(wait >= 1 && wait <= 250, () -> "wait of " + wait);
            }
        }
    }

    @Test
    void touch_then_remember_charges_nothing() {
        try (Tollgate gate = limited(1)) {
            int alice = gate.intern("alice", 0);
            assertEquals(Decision.NEW, Decision.kind(gate.touch(alice, 1, 0)));
            assertEquals(Decision.NEW, Decision.kind(gate.touch(alice, 1, 0)), "touch changed nothing");
            assertEquals(Decision.KNOWN, Decision.kind(gate.remember(alice, 1, 0)));
            assertEquals(Decision.KNOWN, Decision.kind(gate.touch(alice, 1, 0)));
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 2, 0)), "the one token is still there");
            assertEquals(Decision.THROTTLED, Decision.kind(gate.track(alice, 3, 0)));
        }
    }

    @Test
    void names_are_any_strings() {
        try (Tollgate gate = unlimited()) {
            String[] names = {"", "User:alice", "käthe", "\u0000nul", "\uD83D\uDE80", "a".repeat(10_000)};
            int[] handles =
                    Arrays.stream(names).mapToInt(name -> gate.intern(name, 0)).toArray();
            assertEquals(names.length, Arrays.stream(handles).distinct().count());
            for (int i = 0; i < names.length; i++) {
                assertEquals(handles[i], gate.intern(names[i], 0));
            }
            String[] live = gate.principals();
            Arrays.sort(live);
            Arrays.sort(names);
            assertArrayEquals(names, live);
            assertThrows(NullPointerException.class, () -> gate.intern(null, 0));
        }
    }

    @Test
    void unknown_handles_are_stale_and_harmless() {
        try (Tollgate gate = unlimited()) {
            for (int handle : new int[] {12_345, Integer.MIN_VALUE, Integer.MAX_VALUE - 1}) {
                assertEquals(Decision.STALE, Decision.kind(gate.track(handle, 1, 0)), () -> "handle " + handle);
                assertFalse(gate.isLive(handle));
            }
        }
    }

    @Test
    void after_close_every_call_says_so() {
        Tollgate gate = unlimited();
        int alice = gate.intern("alice", 0);
        gate.close();
        gate.close();
        List<Runnable> calls = List.of(
                () -> gate.intern("alice", 0),
                () -> gate.track(alice, 1, 0),
                () -> gate.touch(alice, 1, 0),
                () -> gate.remember(alice, 1, 0),
                () -> gate.contains(alice, 1, 0),
                () -> gate.isLive(alice),
                () -> gate.setQuota("alice", 1, 1, 0),
                () -> gate.setUnlimited("alice", 0),
                () -> gate.clearQuota("alice", 0),
                () -> gate.setDefaultQuota(1, 1, 0),
                () -> gate.clearDefaultQuota(0),
                () -> gate.sweep(0),
                () -> gate.stats(alice, 0),
                () -> gate.totals(0),
                gate::principals,
                () -> gate.trackFrom(alice, 1, 2, 0),
                () -> gate.sources(alice, 0),
                () -> gate.waitMs(alice, 0, 0),
                () -> gate.waitMsFrom(alice, 1, 0, 0),
                () -> gate.keyOf("a"),
                () -> gate.name(alice),
                () -> gate.snapshot(0),
                () -> gate.setKeyLimit("alice", 1, 0),
                () -> gate.clearKeyLimit("alice", 0),
                () -> gate.setDefaultKeyLimit(1, 0),
                () -> gate.keyLimit(alice));
        for (Runnable call : calls) {
            assertEquals(
                    "this Tollgate is closed",
                    assertThrows(IllegalStateException.class, call::run).getMessage());
        }
    }

    @Test
    void a_null_handle_is_a_fault_or_an_exception_never_a_crash() {
        try (Tollgate loaded = unlimited()) {
            assertEquals(0, loaded.totals(0).principals());
            assertEquals(Decision.FAULT, Decision.kind(NativeEngine.track(0, 1, 2, 3)));
            assertEquals(Decision.FAULT, Decision.kind(NativeEngine.trackFrom(0, 1, 2, 3, 4)));
            assertEquals(NativeEngine.FAULT, NativeEngine.waitMsFrom(0, 1, 2, 3, 4));
            assertEquals(Decision.FAULT, Decision.kind(NativeEngine.touch(0, 1, 2, 3)));
            assertEquals(Decision.FAULT, Decision.kind(NativeEngine.remember(0, 1, 2, 3)));
            assertFalse(NativeEngine.contains(0, 1, 2, 3));
            assertFalse(NativeEngine.isLive(0, 1));
            NativeEngine.free(0);
            List<Runnable> others = List.of(
                    () -> NativeEngine.intern(0, "x", 0),
                    () -> NativeEngine.setQuota(0, "x", 1, 1, 0),
                    () -> NativeEngine.setUnlimited(0, "x", 0),
                    () -> NativeEngine.clearQuota(0, "x", 0),
                    () -> NativeEngine.setDefaultQuota(0, 1, 1, 0),
                    () -> NativeEngine.clearDefaultQuota(0, 0),
                    () -> NativeEngine.sweep(0, 0),
                    () -> NativeEngine.stats(0, 1, 0, new long[8], new double[5]),
                    () -> NativeEngine.totals(0, 0, new long[12], new double[5]),
                    () -> NativeEngine.principals(0),
                    () -> NativeEngine.sources(0, 1, 0, new long[64], new double[64]),
                    () -> NativeEngine.create(0),
                    () -> NativeEngine.keyOf(0, new byte[1]),
                    () -> NativeEngine.snapshot(0, 0),
                    () -> NativeEngine.keyLimit(0, 1));
            for (Runnable call : others) {
                assertEquals(
                        "a native object's handle is 0",
                        assertThrows(TollgateNativeException.class, call::run).getMessage());
            }
        }
    }
}
