package io.tollgate.kafka.pack;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * Chooses the producer entries for Kafka's own snapshot, which is all that a broker without the
 * agent loads. It takes all entries with an open transaction, and then those of the producers that
 * wrote last. The rest are <i>left out</i>, and are written to the <i>packed file</i> ({@link
 * PackedFile}).
 *
 * <p>Among transactional entries, and among non-transactional ones, the newer entry has the higher
 * {@linkplain PackedEntry#rank rank}. The ranks of the two kinds cannot be compared, so the times
 * of their last writes decide how many places each kind gets. An entry is then chosen if it reaches
 * a minimum rank. In a large log, both numbers are estimated from a sample of the entries.
 */
public final class Selection {
    /**
     * The fraction of the allowed number of entries that should reach the minimum rank, if that
     * minimum is estimated from a sample. The rest is a safety margin: entries are not visited in
     * the order of their ranks, so with too low a minimum, older ones could take the places of the
     * newest.
     */
    private static final double SAMPLE_MARGIN = 0.9;

    /**
     * The places that each kind of entry may take whatever a sample says: {@code all places / 32}.
     * A sample can miss a few new entries of one kind among many old ones of the other.
     */
    private static final int MIN_PLACES_DIVISOR = 32;

    /** Picks the newest transactional or the newest non-transactional entries, up to a limit. */
    private static final class Newest {
        /** The lowest rank that is still chosen. */
        private final long minRank;
        /** The number of entries that may still be chosen. */
        private long remaining;
        /**
         * The number of entries with exactly {@link #minRank} that may still be chosen. Many
         * transactional entries can have the same rank, and must not crowd out newer entries.
         */
        private long remainingAtMinRank;

        Newest(long maxEntries, long count, long[] ranks, int stride) {
            remaining = Math.min(maxEntries, count);
            long inSample = stride == 1 ? maxEntries : (long) Math.ceil(SAMPLE_MARGIN * maxEntries / stride);
            boolean takesAll = maxEntries >= count || inSample >= ranks.length;
            minRank = takesAll || remaining == 0 ? Long.MIN_VALUE : ranks[ranks.length - (int) inSample];
            long newer = Arrays.stream(ranks).filter(rank -> rank > minRank).count();
            remainingAtMinRank = minRank == Long.MIN_VALUE ? remaining : remaining - newer * stride;
        }

        boolean tryTake(PackedEntry entry) {
            if (remaining == 0 || entry.rank() < minRank) {
                return false;
            }
            if (entry.rank() == minRank && remainingAtMinRank-- <= 0) {
                return false;
            }
            remaining--;
            return true;
        }
    }

    private final List<PackedEntry> chosen = new ArrayList<>();
    private final List<PackedEntry> otherUnpacked = new ArrayList<>();
    private final List<Block> blocks;
    private final long count;

    /**
     * Chooses up to {@code maxEntries} of these entries. All entries with an open transaction are
     * chosen, even if they exceed that limit.
     *
     * @param writtenMs returns the time of an entry's last write, by the broker's wall clock
     */
    public Selection(ImmutableEntries entries, long maxEntries, ToLongFunction<PackedEntry> writtenMs) {
        count = entries.count();
        List<PackedEntry> packable = new ArrayList<>();
        for (PackedEntry entry : entries.unpacked()) {
            (entry.canBePacked() ? packable : chosen).add(entry);
        }
        blocks = entries.packed().blocks();
        long transactionalCount =
                blocks.stream().mapToLong(Block::transactionalCount).sum()
                        + packable.stream().filter(PackedEntry::isTransactional).count();
        long nonTransactionalCount = entries.count() - chosen.size() - transactionalCount;

        long capacity = Math.max(0, maxEntries - chosen.size());
        Ranks ranks = Ranks.of(blocks, packable, entry -> true);
        long places = capacity;
        if (transactionalCount > 0 && nonTransactionalCount > 0) {
            Ranks times = Ranks.of(blocks, packable, entry -> true, writtenMs);
            places = Math.max(placesOfTransactional(times, capacity), capacity - nonTransactionalCount);
        }
        Newest transactional = new Newest(places, transactionalCount, ranks.transactional(), ranks.stride());
        Newest nonTransactional = new Newest(
                capacity - transactional.remaining, nonTransactionalCount, ranks.nonTransactional(), ranks.stride());

        for (int i = packable.size() - 1; i >= 0; i--) {
            PackedEntry entry = packable.get(i);
            boolean isTaken = (entry.isTransactional() ? transactional : nonTransactional).tryTake(entry);
            (isTaken ? chosen : otherUnpacked).add(entry);
        }
        for (int i = blocks.size() - 1; i >= 0; i--) {
            choose(blocks.get(i), nonTransactional, transactional);
        }
    }

    /** Returns how many of the {@code capacity} entries with the latest times are transactional. */
    private static long placesOfTransactional(Ranks times, long capacity) {
        long[] transactional = times.transactional();
        long[] others = times.nonTransactional();
        int transactionalLeft = transactional.length;
        int othersLeft = others.length;
        for (long taken = 0; taken < capacity && transactionalLeft > 0; taken += times.stride()) {
            if (othersLeft > 0 && others[othersLeft - 1] >= transactional[transactionalLeft - 1]) {
                othersLeft--;
            } else {
                transactionalLeft--;
            }
        }
        long places = (long) (transactional.length - transactionalLeft) * times.stride();
        long minPlaces = times.stride() == 1 ? 0 : capacity / MIN_PLACES_DIVISOR;
        return Math.max(minPlaces, Math.min(places, capacity - minPlaces));
    }

    private void choose(Block block, Newest nonTransactional, Newest transactional) {
        boolean mayHaveNonTransactional =
                nonTransactional.remaining > 0 && block.hasNonTransactionalFrom(nonTransactional.minRank);
        boolean mayHaveTransactional = transactional.remaining > 0 && block.transactionalCount() > 0;
        if (mayHaveNonTransactional || mayHaveTransactional) {
            for (PackedEntry entry : block.entries()) {
                if ((entry.isTransactional() ? transactional : nonTransactional).tryTake(entry)) {
                    chosen.add(entry);
                }
            }
        }
    }

    List<PackedEntry> chosen() {
        return chosen;
    }

    /** Returns the unpacked entries that were not chosen. */
    List<PackedEntry> otherUnpacked() {
        return otherUnpacked;
    }

    /** Returns the number of entries that were not chosen. */
    public long leftOut() {
        return count - chosen.size();
    }

    /** Returns a high estimate of the bytes that the snapshot and its packed file take together. */
    public long bytesOnDisk() {
        long ofBlocks =
                leftOut() == 0 ? 0 : blocks.stream().mapToLong(Block::heapBytes).sum();
        return SplitSnapshot.bytesFor(chosen.size() + otherUnpacked.size()) + PackedFile.HEADER_BYTES + ofBlocks;
    }

    /** Returns an upper bound on the timestamps of the entries that {@link #writeOthers} writes. */
    long newestMs() {
        LongStream ofUnpacked = otherUnpacked.stream().mapToLong(entry -> Block.forExpiry(entry.lastTimeMs()));
        return LongStream.concat(blocks.stream().mapToLong(Block::newestTimeMs), ofUnpacked)
                .max()
                .orElse(0);
    }

    /**
     * Writes the packed file, with all entries that were left out. For speed, it copies whole
     * blocks of compressed entries, so the file may also contain chosen entries. That is harmless,
     * because a load prefers those in Kafka's snapshot.
     */
    void writeOthers(PackedFileWriter out) throws IOException {
        List<PackedEntry> sorted = new ArrayList<>(otherUnpacked);
        sorted.sort(PackedEntry.BY_ID);
        Deque<PackedEntry> unpacked = new ArrayDeque<>(sorted);
        for (Block block : blocks) {
            writeUpTo(block.firstId(), unpacked, out);
            if (unpacked.isEmpty() || unpacked.getFirst().producerId() > block.lastId()) {
                out.add(block);
                continue;
            }
            for (PackedEntry entry : block.entries()) {
                writeUpTo(entry.producerId(), unpacked, out);
                out.add(entry);
            }
        }
        writeUpTo(Long.MAX_VALUE, unpacked, out);
    }

    private static void writeUpTo(long producerId, Deque<PackedEntry> sorted, PackedFileWriter out) throws IOException {
        while (!sorted.isEmpty() && sorted.getFirst().producerId() <= producerId) {
            out.add(sorted.removeFirst().asInSnapshot());
        }
    }
}
