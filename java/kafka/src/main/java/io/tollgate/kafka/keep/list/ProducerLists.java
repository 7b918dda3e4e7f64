package io.tollgate.kafka.keep.list;

import io.tollgate.kafka.keep.state.SnapshotShares;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.store.map.ProducerMap;

/** Bounds the heap of the responses to DescribeProducers, one partition at a time. */
public final class ProducerLists {
    /** The heap that a listed producer takes, as an object and as bytes. */
    private static final int LISTED_BYTES = 112;

    /** The list of one partition's producers. Kafka's walk may ask for its limit several times. */
    private static final class Listing {
        private static final int UNDECIDED = -1;

        private int maxPacked = UNDECIDED;
        private boolean mustBeRepeated;
    }

    private final SnapshotShares shares;
    private final ResponseAllowance allowance;

    /** The list that the current thread builds, or null. */
    private final ThreadLocal<Listing> current = new ThreadLocal<>();

    ProducerLists(SnapshotShares shares, ResponseAllowance allowance) {
        this.shares = shares;
        this.allowance = allowance;
    }

    /** Notes that the current thread begins to describe a partition. */
    public void begin() {
        current.set(new Listing());
    }

    /** Returns the most packed entries that the current thread's walk over this log includes. */
    public int maxListed(TrackedLog log) {
        Listing listing = current.get();
        if (listing == null) {
            return Integer.MAX_VALUE;
        }
        if (listing.maxPacked == Listing.UNDECIDED) {
            ProducerMap<?> producers = log.state().producers();
            int maxPacked = shares.maxListed();
            long entries = producers.unpackedCount() + Math.min(maxPacked, producers.packedCount());
            listing.mustBeRepeated = !allowance.take(entries * LISTED_BYTES);
            listing.maxPacked = listing.mustBeRepeated ? 0 : maxPacked;
        }
        return listing.maxPacked;
    }

    /** Ends the current thread's list. Returns false if the client must get an error in its place. */
    public boolean end() {
        Listing listing = current.get();
        current.remove();
        return listing == null || !listing.mustBeRepeated;
    }
}
