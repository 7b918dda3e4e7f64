package io.tollgate.bench;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.github.bucket4j.Bucket;
import io.tollgate.KeyLimiter;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Checks keys of 1,000 tenants in random order. Each tenant has spent its quota on 100 keys, and
 * keeps trying ten more, which are refused. A tenant is a string, and a key an integer.
 * Caffeine is faster with a longer warm-up and a larger heap than {@link Brief} has.
 */
@Warmup(iterations = 2, time = 900, timeUnit = TimeUnit.MILLISECONDS)
@Measurement(iterations = 30, time = 20, timeUnit = TimeUnit.MILLISECONDS)
public class LimiterCheck extends Measured {
    private static final int TENANTS = 1_000;
    private static final int QUOTA = 100;
    private static final Duration HOUR = Duration.ofHours(1);
    private static final long[] KEYS = Ids.shuffled(0, TENANTS * (QUOTA + 10));
    private static final String[] NAMES =
            IntStream.range(0, TENANTS).mapToObj(i -> "tenant-" + i).toArray(String[]::new);

    @Benchmark
    public boolean tollgate(Ours state, SpreadCursor at) {
        return state.check(at.next(KEYS));
    }

    @Benchmark
    public boolean bucket4j(Peer state, SpreadCursor at) {
        return state.check(at.next(KEYS));
    }

    @Benchmark
    @Threads(2)
    public boolean tollgateTwoThreads(Ours state, SpreadCursor at) {
        return state.check(at.next(KEYS));
    }

    @Benchmark
    @Threads(2)
    public boolean bucket4jTwoThreads(Peer state, SpreadCursor at) {
        return state.check(at.next(KEYS));
    }

    @State(Scope.Benchmark)
    public static class Ours {
        private final KeyLimiter limiter =
                KeyLimiter.builder().quota(QUOTA, 1).window(HOUR).build();

        @Setup
        public void make() {
            fill("Tollgate", this::check);
        }

        boolean check(long key) {
            return limiter.check(tenantOf(key), key).isAllowed();
        }
    }

    /**
     * One cache has the keys of all tenants, so a known key takes one look-up and meets no bucket.
     * The memory is not bounded, and two threads may both be charged for one key.
     */
    @State(Scope.Benchmark)
    public static class Peer {
        private record Owned(String tenant, long key) {
            // A record's own hash would collide for similar names with small keys.
            @Override
            public int hashCode() {
                return tenant.hashCode() ^ Long.hashCode(key * 0x9e37_79b9_7f4a_7c15L);
            }
        }

        private final Cache<Owned, Boolean> active = Caffeine.newBuilder()
                .expireAfterAccess(HOUR)
                .initialCapacity(KEYS.length)
                .build();
        private final LoadingCache<String, Bucket> buckets =
                Caffeine.newBuilder().expireAfterAccess(HOUR).build(tenant -> newBucket());

        @Setup
        public void make() {
            fill("Bucket4j with Caffeine", this::check);
            active.cleanUp();
        }

        boolean check(long key) {
            Owned owned = new Owned(tenantOf(key), key);
            if (active.getIfPresent(owned) != null) {
                return true;
            }
            if (!buckets.get(owned.tenant()).tryConsume(1)) {
                return false;
            }
            active.put(owned, Boolean.TRUE);
            return true;
        }

        private static Bucket newBucket() {
            return Bucket.builder()
                    .addLimit(limit -> limit.capacity(QUOTA).refillGreedy(QUOTA, HOUR))
                    .build();
        }
    }

    private static String tenantOf(long key) {
        return NAMES[(int) key % TENANTS];
    }

    private static void fill(String name, LongPredicate check) {
        for (long key = 0; key < KEYS.length; key++) {
            if (check.test(key) != (key < TENANTS * QUOTA)) {
                throw new IllegalStateException(name + " gives the wrong answer for " + key);
            }
        }
    }
}
