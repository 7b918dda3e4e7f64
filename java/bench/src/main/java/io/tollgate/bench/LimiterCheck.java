package io.tollgate.bench;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.github.bucket4j.Bucket;
import io.tollgate.KeyLimiter;
import io.tollgate.bench.Turns.Cursor;
import io.tollgate.bench.Turns.Side;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Checks keys of 1,000 tenants in random order. Each tenant has spent its quota on 100 keys, and
 * keeps trying ten more, which are refused. A tenant is a string, and a key an integer.
 */
final class LimiterCheck {
    private static final int TENANTS = 1_000;
    private static final int QUOTA = 100;
    private static final int ACTIVE_KEYS = TENANTS * QUOTA;
    private static final Duration HOUR = Duration.ofHours(1);
    private static final String[] NAMES =
            IntStream.range(0, TENANTS).mapToObj(i -> "tenant-" + i).toArray(String[]::new);

    private LimiterCheck() {}

    static void measure() {
        KeyLimiter limiter = KeyLimiter.builder().quota(QUOTA, 1).window(HOUR).build();
        Peer peer = new Peer();
        for (int key = 0; key < ACTIVE_KEYS; key++) {
            limiter.check(tenantOf(key), key);
            peer.check(tenantOf(key), key);
        }
        long[] keys = Turns.shuffled(0, ACTIVE_KEYS + TENANTS * 10, new SplittableRandom(1));
        Cursor ourKeys = new Cursor(keys);
        Side ours = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                long key = ourKeys.next();
                wrong += limiter.check(tenantOf(key), key).isAllowed() == key < ACTIVE_KEYS ? 0 : 1;
            }
            return wrong;
        };
        Cursor peersKeys = new Cursor(keys);
        Side peers = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                long key = peersKeys.next();
                wrong += peer.check(tenantOf(key), key) == key < ACTIVE_KEYS ? 0 : 1;
            }
            return wrong;
        };
        Turns.race("Limiter in Java: check a key", "Bucket4j with Caffeine", 1, ours, peers);
    }

    private static String tenantOf(long key) {
        return NAMES[(int) key % TENANTS];
    }

    /**
     * One cache has the keys of all tenants, so a known key takes one look-up and meets no bucket.
     * The memory is not bounded, and two threads may both be charged for one key.
     */
    private static final class Peer {
        private record Owned(String tenant, long key) {
            // A record's own hash would collide for similar names with small keys.
            @Override
            public int hashCode() {
                return tenant.hashCode() ^ Long.hashCode(key * 0x9e37_79b9_7f4a_7c15L);
            }
        }

        private final Cache<Owned, Boolean> active = Caffeine.newBuilder()
                .expireAfterAccess(HOUR)
                .initialCapacity(ACTIVE_KEYS)
                .build();
        private final LoadingCache<String, Bucket> buckets =
                Caffeine.newBuilder().expireAfterAccess(HOUR).build(_ -> newBucket());

        boolean check(String tenant, long key) {
            Owned owned = new Owned(tenant, key);
            if (active.getIfPresent(owned) != null) {
                return true;
            }
            if (!buckets.get(tenant).tryConsume(1)) {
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
}
