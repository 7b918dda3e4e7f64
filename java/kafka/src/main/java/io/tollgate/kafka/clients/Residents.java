package io.tollgate.kafka.clients;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A few producers of each library and topic among the clients with one shape of ID. They show whom
 * a quota for such an ID would hit. Unlike those of a {@link Sample}, they stay for as long as they
 * write, and a flood does not displace them. Not thread-safe.
 */
final class Residents {
    private static final int MAX = 32;
    private static final int MAX_ALIKE = 4;
    /** The time that a producer gets for its second request, before a flood can displace it. */
    private static final long SHORTEST_STAY_MS = 10_000;

    private static final long SILENT_MS = 60 * 60_000;

    private final FollowedProducers followed;
    /** The oldest first. */
    private final List<Producer> producers = new ArrayList<>(1);

    private long bytes;

    Residents(FollowedProducers followed) {
        this.followed = followed;
    }

    void add(Producer producer, long nowMs) {
        Origin origin = producer.origin;
        int alike = 0;
        Producer same = null;
        for (Producer other : producers) {
            if (other.origin.isLike(origin)) {
                alike++;
                same = other.origin.address().equals(origin.address()) ? other : same;
            }
        }
        Predicate<Producer> mayGo = other -> other.ageMs(nowMs) >= SHORTEST_STAY_MS && other.isAbandoned(nowMs);
        boolean hasRoom;
        if (same != null) {
            hasRoom = mayGo.test(same) && dropNewest(same::equals);
        } else if (alike >= MAX_ALIKE) {
            hasRoom = dropNewest(other -> other.origin.isLike(origin) && mayGo.test(other));
        } else {
            hasRoom = producers.size() < MAX || dropNewest(mayGo);
        }
        if (hasRoom) {
            producers.add(followed.follow(producer));
            bytes += Sample.PRODUCER_BYTES + origin.bytes();
        }
    }

    private boolean dropNewest(Predicate<Producer> mayGo) {
        for (int i = producers.size() - 1; i >= 0; i--) {
            if (mayGo.test(producers.get(i))) {
                Producer gone = producers.remove(i);
                followed.drop(gone);
                bytes -= Sample.PRODUCER_BYTES + gone.origin.bytes();
                return true;
            }
        }
        return false;
    }

    /** Drops the producers that have been silent for an hour. */
    void expire(long nowMs) {
        dropAll(producer -> nowMs - producer.lastMs() >= SILENT_MS);
    }

    void clear() {
        dropAll(producer -> true);
    }

    private void dropAll(Predicate<Producer> mayGo) {
        boolean hasDropped = true;
        while (hasDropped) {
            hasDropped = dropNewest(mayGo);
        }
    }

    List<Producer> producers() {
        return producers;
    }

    long bytes() {
        return bytes;
    }
}
