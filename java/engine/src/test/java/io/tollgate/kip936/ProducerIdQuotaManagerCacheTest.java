package io.tollgate.kip936;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class ProducerIdQuotaManagerCacheTest {
    private static final long HOUR = 3_600_000;
    private static final KafkaPrincipal ALICE = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "alice");
    private static final KafkaPrincipal BOB = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "bob");

    private final AtomicLong now = new AtomicLong();

    private ProducerIdQuotaManagerCache cache() {
        return new ProducerIdQuotaManagerCache(0.001, HOUR, 4, now::get);
    }

    @Test
    void true_if_the_principal_has_used_the_pid() {
        try (ProducerIdQuotaManagerCache cache = new ProducerIdQuotaManagerCache(0.001, HOUR, 4)) {
            assertFalse(cache.track(ALICE, 100, 1));
            assertTrue(cache.track(ALICE, 100, 1));
            assertFalse(cache.track(BOB, 100, 1), "another principal");
            assertFalse(cache.track(ALICE, 100, 2));
            assertTrue(
                    cache.track(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "alice"), 100, 2), "an equal principal");
            assertFalse(cache.track(new KafkaPrincipal("Group", "alice"), 100, 2), "another type of principal");
        }
    }

    /** A principal as with OAuth: it equals no other session, and its text names the session. */
    private static final class Session extends KafkaPrincipal {
        Session() {
            super(USER_TYPE, "alice");
        }

        @Override
        public boolean equals(Object other) {
            return this == other;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(this);
        }

        @Override
        public String toString() {
            return "session " + hashCode();
        }
    }

    @Test
    void a_principal_is_its_type_and_name() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            assertFalse(cache.track(new Session(), 100, 1));
            assertTrue(cache.track(new Session(), 100, 1));
            assertTrue(cache.track(ALICE, 100, 1));
            assertFalse(cache.track(new KafkaPrincipal("a:b", "c"), 100, 1));
            assertFalse(cache.track(new KafkaPrincipal("a", "b:c"), 100, 1));
        }
    }

    @Test
    void names_with_unpaired_surrogates_are_kept_apart() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            for (String name : List.of("a\ud800", "a\udc00", "a?", "a\ufffd")) {
                assertFalse(cache.track(new KafkaPrincipal("User", name), 100, 1));
                assertTrue(cache.track(new KafkaPrincipal("User", name), 100, 1));
            }
        }
    }

    /** The engine has room for 10,000 principals. */
    @Test
    void principals_beyond_the_maximum_share_no_ids() {
        List<KafkaPrincipal> users = IntStream.range(0, 12_000)
                .mapToObj(user -> new KafkaPrincipal("User", "u" + user))
                .toList();
        try (ProducerIdQuotaManagerCache cache = cache()) {
            long known =
                    users.stream().filter(user -> cache.track(user, 100, 7)).count();
            assertTrue(known <= users.size() / 1_000, known + " new IDs were called known");
            assertTrue(users.stream().allMatch(user -> cache.track(user, 100, 7)));

            // The last user stays active, and gets the place of an idle one.
            KafkaPrincipal last = users.get(users.size() - 1);
            assertEquals(0, cache.stats(last).bytes());
            for (int round = 0; round < 6; round++) {
                now.addAndGet(HOUR / 2);
                assertTrue(cache.track(last, 100, 7), "round " + round);
            }
            assertTrue(cache.stats(last).bytes() > 0);
        }
    }

    @Test
    void the_cache_keeps_no_session_on_the_heap() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            KafkaPrincipal session = new Session();
            WeakReference<KafkaPrincipal> weak = new WeakReference<>(session);
            cache.track(session, 100, 1);
            session = null;
            System.gc();
            assertTrue(weak.refersTo(null));
        }
    }

    @Test
    void the_rate_takes_no_memory() {
        KafkaPrincipal carol = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "carol");
        try (ProducerIdQuotaManagerCache cache = cache()) {
            for (long pid = 0; pid < 100; pid++) {
                cache.track(ALICE, 40_000, pid);
                cache.track(carol, -1, pid);
            }
            // The engine's names are hashes, whose lengths can differ.
            assertEquals(cache.stats(carol).bytes(), cache.stats(ALICE).bytes(), 16.0);
        }
    }

    @Test
    void a_huge_rate_reserves_no_huge_filter() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            cache.track(BOB, Integer.MAX_VALUE, 1);
            for (long pid = 0; pid < 1_000; pid++) {
                cache.track(ALICE, Integer.MAX_VALUE, pid);
            }
            assertTrue(cache.stats(BOB).bytes() < 4 << 10, cache.stats(BOB)::toString);
            assertTrue(cache.stats(ALICE).bytes() < 68 << 10, cache.stats(ALICE)::toString);
        }
    }

    @Test
    void the_rate_does_not_throttle() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            for (long pid = 0; pid < 1_000; pid++) {
                cache.track(ALICE, 1, pid);
            }
            for (long pid = 0; pid < 1_000; pid++) {
                assertTrue(cache.track(ALICE, 1, pid), "remembered whatever the rate");
            }
        }
    }

    /**
     * By the KIP's formula a rate of 1 with 4 layers gives a capacity of 0, which threw an
     * exception.
     */
    @Test
    void the_smallest_rates_work_with_sequential_pids() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            int seen = 0;
            for (long pid = 0; pid < 1_000; pid++) {
                seen += cache.track(ALICE, (int) (pid % 2), pid) ? 1 : 0;
            }
            assertTrue(seen <= 8, seen + " of 1,000 new IDs called seen");
        }
    }

    /** An ID that is used again must not vanish with its first layer. */
    @Test
    void a_pid_in_use_is_never_forgotten() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            assertFalse(cache.track(ALICE, 100, 1));
            for (int round = 0; round < 40; round++) {
                now.addAndGet(HOUR / 2);
                assertTrue(cache.track(ALICE, 100, 1), "round " + round);
            }
        }
    }

    @Test
    void forgotten_after_the_ttl_and_the_principal_with_it() {
        try (ProducerIdQuotaManagerCache cache = cache()) {
            assertFalse(cache.track(ALICE, 100, 1));
            now.set(3 * HOUR);
            assertFalse(cache.track(BOB, 100, 1), "sweeps in passing");
            assertFalse(cache.track(ALICE, 100, 1), "new again");
            assertTrue(cache.track(ALICE, 100, 1));
        }
    }

    @Test
    void exactly_one_of_many_threads_is_told_that_a_pid_is_new() throws Exception {
        int threads = 4;
        int pids = 5_000;
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try (ProducerIdQuotaManagerCache cache = cache()) {
            CyclicBarrier start = new CyclicBarrier(threads);
            List<Future<Integer>> running = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                running.add(pool.submit(() -> {
                    start.await();
                    int fresh = 0;
                    for (long pid = 0; pid < pids; pid++) {
                        fresh += cache.track(ALICE, 100, pid) ? 0 : 1;
                    }
                    return fresh;
                }));
            }
            int fresh = 0;
            for (Future<Integer> race : running) {
                fresh += race.get();
            }
            assertTrue(fresh <= pids && fresh >= pids - pids / 250, fresh + " of " + pids);
        } finally {
            pool.shutdownNow();
        }
    }

    @Test
    void bad_arguments_are_refused_with_the_engines_words() {
        assertEquals(
                "layers = 2: must be 3 to 64",
                assertThrows(IllegalArgumentException.class, () -> new ProducerIdQuotaManagerCache(0.001, HOUR, 2))
                        .getMessage());
        assertEquals(
                "layers = 0: must be 3 to 64",
                assertThrows(IllegalArgumentException.class, () -> new ProducerIdQuotaManagerCache(0.001, HOUR, 0))
                        .getMessage());
        assertEquals(
                "window_ms = 0: must be 1000 to 2592000000 (milliseconds)",
                assertThrows(IllegalArgumentException.class, () -> new ProducerIdQuotaManagerCache(0.001, 0, 4))
                        .getMessage());
    }

    @Test
    void after_close_track_says_so() {
        ProducerIdQuotaManagerCache cache = cache();
        cache.track(ALICE, 100, 1);
        cache.close();
        assertThrows(IllegalStateException.class, () -> cache.track(ALICE, 100, 1));
    }
}
