package io.tollgate.bench;

import static io.tollgate.bench.CommonsFilter.FALSE_POSITIVE_RATE;
import static io.tollgate.bench.CommonsFilter.LAYERS;
import static io.tollgate.bench.CommonsFilter.PERIOD_MS;

import io.tollgate.bench.Turns.Side;
import io.tollgate.kip936.CacheWithClock;
import io.tollgate.kip936.ProducerIdQuotaManagerCache;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Tracks producer IDs in Tollgate's class of KIP-936, and in the cache that the KIP describes.
 *
 * <p>That cache maps each principal to a {@link CommonsFilter}, which is sized for exactly the IDs
 * that come. As in a broker, each call brings a new principal with the strings of its connection. A
 * turn consists of whole periods, so it includes making layers and dropping them.
 */
final class KipCache {
    private static final String PEER = "the KIP's design, tuned";

    private KipCache() {}

    /** One side's cache. */
    private interface Cache {
        /** Returns whether the ID was seen. */
        boolean track(KafkaPrincipal user, long id);
    }

    static void knownIds() {
        race("a known ID", 1_000, 8, load -> load::repeatPeriod);
    }

    static void newIdsOfSmallUsers() {
        race("a new ID, small users", 1_000, 8, load -> load::nextPeriod);
    }

    static void newIdsOfLargeUsers() {
        race("a new ID, large users", 10, 25_000, load -> load::nextPeriod);
    }

    static void twoThreads() {
        race("one user's IDs on two threads", 1, 50_000, load -> load::nextPeriodOnTwoThreads);
    }

    /** @param period runs one period of a load, and returns its number of wrong answers */
    private static void race(String what, int users, int ids, Function<Load, IntSupplier> period) {
        Load ours = new Load(users, ids, clock -> ours(ids, clock));
        Load peers = new Load(users, ids, clock -> peer(ids, clock));
        Turns.race(
                "KIP-936's class: track " + what,
                PEER,
                users * ids,
                repeated(period.apply(ours)),
                repeated(period.apply(peers)));
    }

    private static Side repeated(IntSupplier period) {
        return periods -> {
            int wrong = 0;
            for (int i = 0; i < periods; i++) {
                wrong += period.getAsInt();
            }
            return wrong;
        };
    }

    private static Cache ours(int idsPerPeriod, LongSupplier clock) {
        ProducerIdQuotaManagerCache cache =
                CacheWithClock.create(FALSE_POSITIVE_RATE, LAYERS * PERIOD_MS, LAYERS, clock);
        return (user, id) -> cache.track(user, LAYERS * idsPerPeriod, id);
    }

    private static Cache peer(int idsPerPeriod, LongSupplier clock) {
        Map<KafkaPrincipal, CommonsFilter> filters = new ConcurrentHashMap<>();
        return (user, id) -> {
            CommonsFilter filter = filters.get(user);
            if (filter == null) {
                filter = filters.computeIfAbsent(user, _ -> new CommonsFilter(idsPerPeriod, clock));
            }
            return !filter.insert(id);
        };
    }

    /** A cache, with its users and its clock. It has had a window of new IDs. */
    private static final class Load {
        private final long start = System.nanoTime();
        private final Cache cache;
        private final String[] names;
        /** The calls of a period. Each is an ID's distance from {@link #firstId}. */
        private final long[] order;

        private long firstId;
        private volatile long skippedMs;

        Load(int users, int ids, Function<LongSupplier, Cache> create) {
            cache = create.apply(() -> (System.nanoTime() - start) / 1_000_000 + skippedMs);
            names = new String[users];
            order = Turns.shuffled(0, users * ids, new SplittableRandom(1));
            for (int period = 0; period < LAYERS; period++) {
                // Users connect again, so their strings are not those that the cache has kept.
                Arrays.setAll(names, user -> "CN=service-" + user + ",OU=payments,O=example");
                nextPeriod();
            }
        }

        int repeatPeriod() {
            return order.length - countSeen();
        }

        int nextPeriod() {
            beginPeriod();
            return countSeen();
        }

        /** Each thread makes half of a period's calls, and half of its calls bring a new ID. */
        int nextPeriodOnTwoThreads() {
            beginPeriod();
            AtomicInteger arrived = new AtomicInteger();
            CompletableFuture<Integer> other = CompletableFuture.supplyAsync(
                    () -> trackEachTwice(order.length / 4, arrived),
                    task -> Thread.ofPlatform().start(task));
            return trackEachTwice(0, arrived) + other.join();
        }

        private int trackEachTwice(int first, AtomicInteger arrived) {
            // Spins, because a thread that slept may wake on the other's processor.
            arrived.incrementAndGet();
            while (arrived.get() < 2) {
                Thread.onSpinWait();
            }
            int wrong = 0;
            for (int i = 0; i < order.length / 4; i++) {
                wrong += track(first + i) ? 1 : 0;
                wrong += track(first + i / 2) ? 0 : 1;
            }
            return wrong;
        }

        private void beginPeriod() {
            firstId += order.length;
            skippedMs += PERIOD_MS;
        }

        private int countSeen() {
            int seen = 0;
            for (int call = 0; call < order.length; call++) {
                seen += track(call) ? 1 : 0;
            }
            return seen;
        }

        private boolean track(int call) {
            String name = names[(int) order[call] % names.length];
            return cache.track(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name), firstId + order[call]);
        }
    }
}
