package io.tollgate.bench;

import io.tollgate.KeyLimiter;
import io.tollgate.bench.Turns.Cursor;
import io.tollgate.bench.Turns.Side;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;

/** Checks 1,000 keys of a random tenant at once, as benches/limiter.rs does for Rust. */
final class LimiterBatches {
    private static final int TENANTS = 1_000;
    /** The key limit, the quota for an hour, and the keys of a batch. */
    private static final int KEYS = 1_000;

    private final KeyLimiter limiter =
            KeyLimiter.builder().keyLimit(KEYS).quota(KEYS, 1).build();
    private final MapOfMaps maps = new MapOfMaps();
    private final SplittableRandom random = new SplittableRandom(1);

    private record Batch(String tenant, long[] keys) {}

    static void measure() {
        LimiterBatches race = new LimiterBatches();
        race.measure("active", 0, true);
        race.measure("refused", KEYS, false);
    }

    private void measure(String kind, long firstKey, boolean mustPass) {
        Batch[] batches = new Batch[TENANTS];
        Arrays.setAll(batches, tenant -> new Batch("tenant-" + tenant, Turns.shuffled(firstKey, KEYS, random)));
        long[] order = Turns.shuffled(0, TENANTS, random);
        Cursor ourTenants = new Cursor(order);
        Side ours = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                Batch batch = batches[(int) ourTenants.next()];
                for (KeyLimiter.Result result : limiter.checkMany(batch.tenant(), batch.keys())) {
                    wrong += result.isAllowed() == mustPass ? 0 : 1;
                }
            }
            return wrong;
        };
        Cursor peersTenants = new Cursor(order);
        Side peers = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                Batch batch = batches[(int) peersTenants.next()];
                for (long key : batch.keys()) {
                    wrong += (maps.check(batch.tenant(), key) == 0) == mustPass ? 0 : 1;
                }
            }
            return wrong;
        };
        // The first pass admits the active keys.
        ours.run(TENANTS);
        peers.run(TENANTS);
        Turns.race("Limiter in Java: check 1,000 " + kind + " keys at once", "a map of maps", KEYS, ours, peers);
    }

    /** The limiter of benches/maps.rs, with Java's maps and locks. */
    private static final class MapOfMaps {
        private static final long WINDOW_MS = 3_600_000;

        private final Map<String, Tenant> tenants = new ConcurrentHashMap<>();
        private final long start = System.nanoTime();

        /** Returns the milliseconds to wait, or 0 if the key may pass. */
        long check(String name, long key) {
            long nowMs = (System.nanoTime() - start) / 1_000_000;
            return tenants.computeIfAbsent(name, _ -> new Tenant()).check(key, nowMs);
        }

        private static final class Expiry {
            private long ms;
        }

        private static final class Tenant {
            private final Map<Long, Expiry> keys = new HashMap<>();
            /** No key expires earlier. Without this, each refusal would scan all keys. */
            private long nextExpiryMs;
            /** When the token bucket is full again. */
            private long fullMs;

            synchronized long check(long key, long nowMs) {
                long renewedMs = nowMs + WINDOW_MS;
                Expiry known = keys.get(key);
                if (known != null && nowMs < known.ms) {
                    known.ms = renewedMs;
                    return 0;
                }
                if (nextExpiryMs <= nowMs) {
                    keys.values().removeIf(expiry -> expiry.ms <= nowMs);
                    nextExpiryMs = keys.values().stream()
                            .mapToLong(expiry -> expiry.ms)
                            .min()
                            .orElse(renewedMs);
                }
                long nextFullMs = Math.max(fullMs, nowMs) + WINDOW_MS / KEYS;
                long waitMs = Math.max(nextFullMs - renewedMs, keys.size() < KEYS ? 0 : nextExpiryMs - nowMs);
                if (waitMs == 0) {
                    fullMs = nextFullMs;
                    keys.computeIfAbsent(key, _ -> new Expiry()).ms = renewedMs;
                }
                return waitMs;
            }
        }
    }
}
