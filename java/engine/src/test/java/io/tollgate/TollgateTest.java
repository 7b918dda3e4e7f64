package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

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
    void a_restored_engine_lists_the_principals_with_their_own_limits() throws Exception {
        TollgateConfig config = TollgateConfig.builder().build();
        try (Tollgate saved = Tollgate.create(config)) {
            saved.setKeyLimit("alice", 3, 0);
            try (Tollgate engine =
                    Tollgate.restore(config, saved.snapshot(0), 0).engine()) {
                Principal alice = engine.intern(engine.principals()[0], 0);
                assertEquals(3, engine.keyLimit(alice));
                assertTrue(engine.hasOwnKeyLimit(alice));
                assertFalse(engine.hasOwnQuota(alice));
            }
        }
    }

    @Test
    void admitted_once_then_known_and_throttled_beyond_the_quota() {
        try (Tollgate gate = limited(2)) {
            Principal alice = gate.intern("alice", 0);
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
            Principal alice = gate.intern("alice", 0);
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
            Principal alice = gate.intern("alice", 0);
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
            assertEquals(HOUR / 5, gate.waitMs(alice, 11, 3 * HOUR), "as for a new principal");
            assertEquals(0, gate.waitMsFrom(alice, 7, 0, 3 * HOUR));
        }
    }

    @Test
    void a_principal_keeps_its_name_and_equals_those_of_that_name() {
        try (Tollgate gate = unlimited()) {
            String name = "zo\u00eb \ud83d\ude00";
            Principal principal = gate.intern(name, 0);
            gate.track(principal, 1, 0);
            assertEquals(name, principal.name());
            assertEquals(1, gate.sweep(3 * HOUR));
            assertEquals(name, principal.name());
            assertEquals(principal, gate.intern(name, 3 * HOUR));
            assertEquals(principal.hashCode(), gate.intern(name, 3 * HOUR).hashCode());
            assertNotEquals(principal, gate.intern("zoe", 3 * HOUR));
        }
    }

    @Test
    void every_long_is_a_pid() {
        try (Tollgate gate = unlimited()) {
            Principal alice = gate.intern("alice", 0);
            for (long pid : new long[] {0, -1, Long.MIN_VALUE, Long.MAX_VALUE, 1L << 32}) {
                assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, pid, 0)), () -> "ID " + pid);
                assertTrue(gate.contains(alice, pid, 0));
            }
        }
    }

    @Test
    void known_for_a_window_less_a_layer_and_forgotten_after_a_window() {
        try (Tollgate gate = unlimited()) {
            Principal alice = gate.intern("alice", 0);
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
            Principal alice = gate.intern("alice", 0);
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
    void idle_principals_are_swept_and_come_back_with_their_next_key() {
        try (Tollgate gate = unlimited()) {
            Principal alice = gate.intern("alice", 0);
            gate.track(alice, 1, 0);
            assertArrayEquals(new String[] {"alice"}, gate.principals());
            assertEquals(0, gate.sweep(HOUR / 4));
            assertTrue(gate.stats(alice, HOUR / 4).bytes() > 0);
            assertTrue(gate.hasPlace(alice));
            assertEquals(1, gate.sweep(3 * HOUR));
            assertEquals(Decision.NEW, Decision.kind(gate.touch(alice, 1, 3 * HOUR)));
            assertFalse(gate.contains(alice, 1, 3 * HOUR));
            assertEquals(0, gate.stats(alice, 3 * HOUR).bytes());
            assertFalse(gate.hasPlace(alice));
            assertEquals(0, gate.stats(alice, 3 * HOUR).admitted());
            assertEquals(0, gate.principals().length);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 1, 3 * HOUR)));

            assertEquals(1, gate.sweep(6 * HOUR));
            assertEquals(Decision.KNOWN, Decision.kind(gate.remember(alice, 1, 6 * HOUR)));
            assertTrue(gate.contains(gate.intern("alice", 6 * HOUR), 1, 6 * HOUR));
        }
    }

    @Test
    void the_quota_holds_for_a_principal_that_floods_after_it_was_dropped() {
        try (Tollgate gate = limited(100)) {
            long nowMs = 1_800_000_000_000L;
            Principal alice = gate.intern("alice", nowMs);
            gate.track(alice, -1, nowMs);
            for (int period = 0; period < 8; period++) {
                nowMs += HOUR / 4;
                gate.sweep(nowMs);
            }
            assertEquals(0, gate.principals().length);
            int passed = 0;
            for (long key = 0; key < 100_000; key++) {
                passed += Decision.isThrottled(gate.track(alice, key, nowMs)) ? 0 : 1;
            }
            assertEquals(100, gate.stats(alice, nowMs).admitted());
            assertTrue(passed <= 200, passed + " keys have passed, false positives included");
        }
    }

    @Test
    void reading_stats_creates_no_principal_and_keeps_none_alive() {
        try (Tollgate gate = limited(10)) {
            TollgateStats unused = gate.stats(gate.intern("bob", 0), 0);
            assertEquals(0, unused.bytes());
            assertEquals(10.0, unused.tokens());
            assertEquals(0, gate.principals().length);

            gate.track(gate.intern("alice", 0), 1, 0);
            for (long nowMs = 0; nowMs <= 2 * HOUR; nowMs += 60_000) {
                gate.stats(gate.intern("alice", nowMs), nowMs);
                gate.sweep(nowMs);
            }
            assertEquals(0, gate.principals().length);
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
                Principal alice = gate.intern("alice", 0);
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
                assertEquals(0, gate.waitMs(alice, 3, 20_000), "as for a new principal");
            }
        }
    }

    @Test
    void a_source_that_took_the_quota_leaves_some_to_the_next() {
        try (Tollgate gate = limited(10)) {
            Principal alice = gate.intern("alice", 0);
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
            assertEquals(List.of(), gate.sources(alice, 3 * HOUR));
            assertEquals(0, gate.waitMsFrom(alice, 8, 0, 3 * HOUR));
            assertTrue(Decision.isAdmitted(gate.trackFrom(alice, 8, 10, 3 * HOUR)));
        }
    }

    @Test
    void principals_beyond_the_maximum_are_refused_until_others_are_idle() {
        try (Tollgate gate = Tollgate.create(
                TollgateConfig.builder().maxPrincipals(2).defaultQuota(1, 1.0).build())) {
            Principal alice = gate.intern("alice", 0);
            Principal carol = gate.intern("carol", 0);
            Principal dave = gate.intern("dave", 0);
            gate.track(alice, 1, 0);
            gate.track(gate.intern("bob", 0), 1, 0);
            assertEquals(Decision.THROTTLED, Decision.kind(gate.track(carol, 1, 0)));
            assertEquals(Decision.THROTTLED, Decision.kind(gate.remember(dave, 1, 0)));
            assertEquals(Refusal.OVERFLOW, gate.refusal(carol, 1, 0));
            TollgateTotals totals = gate.totals(0);
            assertEquals(2, totals.principals());
            assertEquals(2, totals.overflowInterns());

            // Nobody calls sweep. One of the two takes alice's slot.
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(carol, 1, 3 * HOUR)));
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(dave, 1, 3 * HOUR)));
            assertFalse(gate.contains(alice, 1, 3 * HOUR));
        }
    }

    @Test
    void a_time_out_of_range_throws_and_changes_nothing(@TempDir Path folder) throws IOException {
        TollgateConfig config = TollgateConfig.builder().build();
        Path file = folder.resolve("state");
        try (Tollgate gate = Tollgate.create(config)) {
            Principal alice = gate.intern("alice", 0);
            gate.writeSnapshot(file, 0);
            for (long nowMs : new long[] {-1, Long.MIN_VALUE, Tollgate.MAX_TIME_MS + 1, Long.MAX_VALUE}) {
                List<Executable> calls = List.of(
                        () -> gate.intern("alice", nowMs),
                        () -> gate.track(alice, 1, nowMs),
                        () -> gate.trackFrom(alice, 7, 1, nowMs),
                        () -> gate.trackMany(alice, new long[1], nowMs, new long[1]),
                        () -> gate.trackManyFrom(alice, 7, new long[1], nowMs, new long[1]),
                        () -> gate.touch(alice, 1, nowMs),
                        () -> gate.remember(alice, 1, nowMs),
                        () -> gate.contains(alice, 1, nowMs),
                        () -> gate.forget(alice, 1, nowMs),
                        () -> gate.refusal(alice, 1, nowMs),
                        () -> gate.waitMs(alice, 0, nowMs),
                        () -> gate.setQuota("alice", 1, 1, nowMs),
                        () -> gate.setDefaultQuota(1, 1, nowMs),
                        () -> gate.setKeyLimit("alice", 1, nowMs),
                        () -> gate.stats(alice, nowMs),
                        () -> gate.totals(nowMs),
                        () -> gate.sweep(nowMs),
                        () -> gate.snapshot(nowMs),
                        () -> Tollgate.restore(config, gate.snapshot(0), nowMs),
                        () -> Tollgate.restoreFile(config, file, nowMs));
                for (Executable call : calls) {
                    assertEquals(
                            "nowMs = " + nowMs + ": must be 0 to 140737488355328 (milliseconds)",
                            assertThrows(IllegalArgumentException.class, call).getMessage());
                }
            }
            assertEquals(0, gate.principals().length);
            assertEquals(Decision.ADMITTED, Decision.kind(gate.track(alice, 1, Tollgate.MAX_TIME_MS)));
        }
    }

    /** As UTF-8, both names would be the same. */
    @Test
    void a_name_with_an_unpaired_surrogate_is_refused() {
        try (Tollgate gate = unlimited()) {
            for (String name : List.of("a\ud800", "a\udc00")) {
                assertThrows(IllegalArgumentException.class, () -> gate.intern(name, 0));
                assertThrows(IllegalArgumentException.class, () -> gate.setQuota(name, 1, 1, 0));
                assertThrows(IllegalArgumentException.class, () -> gate.setUnlimited(name, 0));
                assertThrows(IllegalArgumentException.class, () -> gate.clearQuota(name, 0));
                assertThrows(IllegalArgumentException.class, () -> gate.setKeyLimit(name, 1, 0));
                assertThrows(IllegalArgumentException.class, () -> gate.clearKeyLimit(name, 0));
            }
        }
    }

    @Test
    void stats_of_one_principal_and_of_all() {
        try (Tollgate gate = unlimited()) {
            Principal alice = gate.intern("alice", 0);
            Principal bob = gate.intern("bob", 0);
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

    /** Calls pass nanoseconds and a time years ahead. Then the clock is a day ahead for a call. */
    @Test
    void wrong_times_stop_neither_expiry_nor_refill() {
        long now = 1_800_000_000_000L;
        long hour = 3_600_000;
        try (Tollgate gate = unlimited()) {
            Principal alice = gate.intern("alice", now);
            gate.setQuota("alice", 1, 0.0, now);
            assertTrue(Decision.isAdmitted(gate.track(alice, 1, now)));
            assertThrows(IllegalArgumentException.class, () -> gate.track(alice, 1, now * 1_000_000));
            assertTrue(Decision.isKnown(gate.track(alice, 1, now)));
            assertTrue(Decision.isThrottled(gate.track(alice, 2, now)));
            // A time that is decades ahead counts as a pause. Then the clock is right again.
            assertTrue(Decision.isAdmitted(gate.track(alice, 2, now * 2)));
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
            Principal alice = gate.intern("alice", 0);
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
            Principal alice = gate.intern("alice", 0);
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
            Principal alice = gate.intern("alice", 0);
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
            for (String name : names) {
                assertTrue(Decision.isAdmitted(gate.track(gate.intern(name, 0), 1, 0)));
                assertTrue(Decision.isKnown(gate.track(gate.intern(name, 0), 1, 0)));
            }
            String[] live = gate.principals();
            Arrays.sort(live);
            Arrays.sort(names);
            assertArrayEquals(names, live);
            assertThrows(NullPointerException.class, () -> gate.intern(null, 0));
        }
    }

    @Test
    void a_principal_with_an_unknown_handle_is_found_by_its_name() {
        try (Tollgate gate = unlimited()) {
            gate.track(gate.intern("alice", 0), 1, 0);
            for (long handle : new long[] {12_345, -1, Long.MIN_VALUE, Long.MAX_VALUE - 1}) {
                Principal alice = new Principal("alice", handle);
                assertEquals(Decision.KNOWN, Decision.kind(gate.track(alice, 1, 0)), () -> "handle " + handle);
                assertEquals(gate.intern("alice", 0).handle(), alice.handle(), "the next call needs no name");
            }
        }
    }

    @Test
    void after_close_every_call_says_so() {
        Tollgate gate = unlimited();
        Principal alice = gate.intern("alice", 0);
        gate.close();
        gate.close();
        List<Runnable> calls = List.of(
                () -> gate.intern("alice", 0),
                () -> gate.track(alice, 1, 0),
                () -> gate.touch(alice, 1, 0),
                () -> gate.remember(alice, 1, 0),
                () -> gate.contains(alice, 1, 0),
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
            Principal alice = loaded.intern("alice", 0);
            assertEquals(Decision.FAULT, Decision.kind(loaded.track(0, alice, 1, 2, 3)));
            assertEquals(Decision.FAULT, Decision.kind(loaded.trackFrom(0, alice, 1, 2, 3, 4)));
            assertEquals(NativeEngine.FAULT, loaded.waitMs(0, alice, 1, true, 2, 3, 4));
            assertEquals(Decision.FAULT, Decision.kind(loaded.touch(0, alice, 1, 2, 3)));
            assertEquals(Decision.FAULT, Decision.kind(loaded.remember(0, alice, 1, 2, 3)));
            assertFalse(loaded.contains(0, alice, 1, 2, 3));
            NativeHandles.free(0);
            List<Runnable> others = List.of(
                    () -> loaded.intern(0, new byte[0], 0, 0, 0, 0, 0, 0, 0),
                    () -> loaded.setQuota(0, new byte[1], 1, true, 1, 1, 0),
                    () -> loaded.hasPlace(0, alice, 1),
                    () -> loaded.clearQuota(0, new byte[1], 1, 0),
                    () -> loaded.setDefaultQuota(0, true, 1, 1, 0),
                    () -> loaded.setDefaultQuota(0, false, 0, 0, 0),
                    () -> loaded.sweep(0, 0),
                    () -> loaded.stats(0, alice, 1, 0, new long[8], new double[5]),
                    () -> loaded.totals(0, 0, new long[13], new double[5]),
                    () -> loaded.principals(0),
                    () -> loaded.sources(0, alice, 1, 0, new long[64], new double[64]),
                    () -> NativeEngine.create(0),
                    () -> loaded.keyOf(0, new byte[1], 1, 0, 0, 0, 0, 0),
                    () -> loaded.snapshot(0, 0),
                    () -> loaded.keyLimit(0, alice, 1));
            for (Runnable call : others) {
                assertEquals(
                        "a native object's handle is 0",
                        assertThrows(TollgateNativeException.class, call::run).getMessage());
            }
        }
    }
}
