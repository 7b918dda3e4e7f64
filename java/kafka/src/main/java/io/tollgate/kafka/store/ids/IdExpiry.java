package io.tollgate.kafka.store.ids;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;

/**
 * One pass over a coordinator's packed transactional IDs, which hands the expired ones to Kafka's
 * own expiry. Only one thread uses it.
 *
 * <p>Kafka expires only objects in its map, and all IDs may have expired at once. So each
 * <i>round</i> unpacks a limited number, and runs Kafka's expiry. The next round waits until Kafka
 * has written their tombstones, or has given up. The pass offers each ID once, as Kafka's own does.
 *
 * <p>The pass ends at the first round in which Kafka has given up an ID, because each further round
 * would offer Kafka its unpacked IDs again. The next pass takes that ID's partition last, so a
 * partition that keeps failing does not keep the others from expiring.
 */
public final class IdExpiry {
    private record Offered(IdMap map, String name, Object metadata) {
        /** Whether Kafka still waits for the tombstone. */
        boolean isPending() {
            return map.unpackedOf(name) == metadata && map.form().isRetired(metadata);
        }
    }

    private final Queue<IdMap> maps;
    private final long expiredMs;
    private final List<Offered> offered = new ArrayList<>();
    /** The key in the first of the maps from which the pass goes on. */
    private byte[] next = PackedIds.START;

    /** Begins a pass for the IDs whose last update was at or before {@code expiredMs}. */
    public IdExpiry(List<IdMap> maps, long expiredMs) {
        this.maps = new ArrayDeque<>(maps.stream()
                .sorted(Comparator.comparing(map -> map.hasFailedExpiry))
                .toList());
        this.expiredMs = expiredMs;
    }

    /**
     * Runs a round, unless the last one is still pending. Returns whether the pass needs another.
     *
     * @param served the maps that the coordinator still has
     * @param maxBytes the size of the objects after which the round unpacks no further block
     */
    public boolean round(List<IdMap> served, long maxBytes, Runnable kafkasExpiry) {
        offered.removeIf(one -> !contains(served, one.map));
        if (offered.stream().anyMatch(Offered::isPending)) {
            return true;
        }
        if (!endRound()) {
            return false;
        }
        try {
            served.forEach(map -> map.keepUnpackedUpTo(expiredMs));
            for (long bytes = 0; bytes < maxBytes && !maps.isEmpty(); ) {
                bytes += unpackBlock(served);
            }
            if (!offered.isEmpty()) {
                kafkasExpiry.run();
            }
        } finally {
            served.forEach(map -> map.keepUnpackedUpTo(Long.MIN_VALUE));
        }
        return !maps.isEmpty() || !offered.isEmpty();
    }

    /** Packs the offered IDs again that Kafka has given up, and returns whether there was none. */
    private boolean endRound() {
        List<Offered> failed = offered.stream()
                .filter(one -> one.map.hasExpired(one.name, expiredMs))
                .toList();
        offered.forEach(one -> one.map.hasFailedExpiry = false);
        offered.clear();
        for (Offered one : failed) {
            one.map.hasFailedExpiry = true;
            one.map.tryPack(one.name, true);
        }
        return failed.isEmpty();
    }

    /** Unpacks the expired IDs of the next block, and returns their size in bytes. */
    private long unpackBlock(List<IdMap> served) {
        IdMap map = maps.element();
        PackedIds.Expired expired =
                contains(served, map) ? map.expiredFrom(next, expiredMs) : new PackedIds.Expired(List.of(), null);
        long bytes = 0;
        for (String name : expired.names()) {
            Object metadata = map.unpack(name);
            if (metadata != null) {
                offered.add(new Offered(map, name, metadata));
                bytes += IdMap.ID_BYTES + map.form().bytesOf(name);
            }
        }
        next = expired.next();
        if (next == null) {
            maps.remove();
            next = PackedIds.START;
        }
        return bytes;
    }

    /** Compares by identity, because a map's {@code equals} compares its IDs. */
    private static boolean contains(List<IdMap> all, IdMap map) {
        for (IdMap one : all) {
            if (one == map) {
                return true;
            }
        }
        return false;
    }
}
