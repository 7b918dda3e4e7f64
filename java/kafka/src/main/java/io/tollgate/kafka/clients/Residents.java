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
        for (Producer other : producers) {
            alike += other.origin.isLike(origin) ? 1 : 0;
        }
        Predicate<Producer> mayGo = other -> other.isAbandoned(nowMs);
        Predicate<Producer> isAlike = other -> other.origin.isLike(origin);
        Predicate<Producer> isSame = isAlike.and(other -> other.origin.address().equals(origin.address()));
        boolean hasRoom;
        if (producers.stream().anyMatch(isSame)) {
            hasRoom = dropNewest(isSame.and(mayGo));
        } else if (alike >= MAX_ALIKE) {
            hasRoom = dropNewest(isAlike.and(mayGo));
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
