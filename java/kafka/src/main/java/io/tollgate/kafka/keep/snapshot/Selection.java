package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileWriter;
import io.tollgate.kafka.store.file.SortedMerge;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.PackedEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Chooses the producer entries for Kafka's own snapshot, which is all that a broker without the
 * agent loads. It takes all entries with an open transaction, and then those of the producers that
 * wrote last. The rest are <i>left out</i>. The <i>packed file</i> ({@link PackedFile}) gets all
 * entries without an open transaction, so that the snapshot can shrink when it is old.
 *
 * <p>Among transactional entries, and among non-transactional ones, the newer entry has the higher
 * {@linkplain PackedEntry#rank rank}. The ranks of the two kinds cannot be compared, so the times
 * of their last writes decide how many places each kind gets.
 *
 * <p>The caller holds the log's lock for as long as it uses a selection.
 */
public final class Selection {
    private static final Comparator<PackedEntry> NEWEST_FIRST = (one, other) -> Long.compare(other.rank(), one.rank());

    /** How far the candidates may exceed their limit before they are sorted: by a quarter. */
    private static final int EXCESS_DIVISOR = 4;

    /**
     * The places that transactional entries get however old they are: {@code all places / 32}.
     * Without its entry, a zombie is not fenced, and an idle producer may get a fatal error.
     */
    private static final int MIN_PLACES_DIVISOR = 32;

    private final ImmutableEntries entries;
    private final List<Chunk> chunks;
    private final List<PackedEntry> chosen = new ArrayList<>();

    /** The unpacked entries without an open transaction, as they go into the packed file. */
    private final List<Chunk> ofUnpacked;

    /**
     * Chooses up to {@code maxEntries} of these entries. All entries with an open transaction are
     * chosen, even if they exceed that limit.
     *
     * @param writtenMs returns the time of an entry's last write, by the broker's wall clock
     */
    public Selection(ImmutableEntries entries, long maxEntries, ToLongFunction<PackedEntry> writtenMs) {
        this.entries = entries;
        chunks = entries.chunks();
        entries.unpacked().stream().filter(PackedEntry::hasOpenTransaction).forEach(chosen::add);
        int capacity = (int) Math.max(0, Math.min(Integer.MAX_VALUE, maxEntries) - chosen.size());
        List<PackedEntry> transactional = newest(true, capacity);
        List<PackedEntry> others = newest(false, capacity);
        int minPlaces = Math.min(transactional.size(), capacity / MIN_PLACES_DIVISOR);
        int places = Math.max(minPlaces, placesOfTransactional(transactional, others, capacity, writtenMs));
        chosen.addAll(transactional.subList(0, places));
        chosen.addAll(others.subList(0, Math.min(others.size(), capacity - places)));

        List<PackedEntry> closed = entries.unpacked().stream()
                .filter(PackedEntry::canBePacked)
                .map(PackedEntry::asInSnapshot)
                .toList();
        ofUnpacked = List.copyOf(PackedEntries.EMPTY.with(closed).blocks());
    }

    /**
     * Returns the newest entries of one kind without an open transaction, the newest first. It
     * visits the chunks by their highest rank, and stops at the first that has nothing to add.
     */
    private List<PackedEntry> newest(boolean areTransactional, int limit) {
        List<PackedEntry> newest = new ArrayList<>();
        if (limit == 0) {
            return newest;
        }
        addNewer(entries.unpacked(), areTransactional, null, newest);
        PackedEntry oldestKept = keepNewest(newest, limit);
        List<Chunk> candidates = chunks.stream()
                .filter(chunk -> chunk.count(areTransactional) > 0)
                .sorted(Comparator.comparingLong((Chunk chunk) -> chunk.highestRank(areTransactional))
                        .reversed())
                .toList();
        for (Chunk chunk : candidates) {
            if (oldestKept != null && chunk.highestRank(areTransactional) <= oldestKept.rank()) {
                break;
            }
            addNewer(chunk.entries(), areTransactional, oldestKept, newest);
            if (newest.size() - limit >= (oldestKept == null ? 0 : limit / EXCESS_DIVISOR)) {
                oldestKept = keepNewest(newest, limit);
            }
        }
        keepNewest(newest, limit);
        return newest;
    }

    /**
     * Adds the entries of one kind that are newer than {@code oldest}, which may be null. It goes
     * backwards, which is mostly from new to old, so that sorting has little to do.
     */
    private static void addNewer(
            List<PackedEntry> from, boolean areTransactional, PackedEntry oldest, List<PackedEntry> to) {
        for (int i = from.size() - 1; i >= 0; i--) {
            PackedEntry entry = from.get(i);
            boolean isNewer = oldest == null || entry.rank() > oldest.rank();
            if (isNewer && entry.isTransactional() == areTransactional && entry.canBePacked()) {
                to.add(entry);
            }
        }
    }

    /** Sorts and cuts the list. Returns its last entry if it is full, and otherwise null. */
    private static PackedEntry keepNewest(List<PackedEntry> entries, int limit) {
        entries.sort(NEWEST_FIRST);
        if (entries.size() < limit) {
            return null;
        }
        entries.subList(limit, entries.size()).clear();
        return entries.get(limit - 1);
    }

    /** Returns how many of the {@code capacity} entries with the latest times are transactional. */
    private static int placesOfTransactional(
            List<PackedEntry> transactional,
            List<PackedEntry> others,
            int capacity,
            ToLongFunction<PackedEntry> writtenMs) {
        if (transactional.isEmpty() || others.isEmpty()) {
            return transactional.size();
        }
        long[] ofTransactional =
                transactional.stream().mapToLong(writtenMs).sorted().toArray();
        long[] ofOthers = others.stream().mapToLong(writtenMs).sorted().toArray();
        int transactionalLeft = ofTransactional.length;
        int othersLeft = ofOthers.length;
        for (int taken = 0; taken < capacity && transactionalLeft > 0; taken++) {
            if (othersLeft > 0 && ofOthers[othersLeft - 1] >= ofTransactional[transactionalLeft - 1]) {
                othersLeft--;
            } else {
                transactionalLeft--;
            }
        }
        return ofTransactional.length - transactionalLeft;
    }

    public List<PackedEntry> chosen() {
        return chosen;
    }

    /** Returns the number of entries that were not chosen. */
    public long leftOut() {
        return entries.count() - chosen.size();
    }

    /** Returns a high estimate of the bytes that the snapshot and its packed file take together. */
    public long bytesOnDisk() {
        long ofChunks =
                leftOut() == 0 ? 0 : chunksOfFile().mapToLong(Chunk::fileBytes).sum();
        return SplitSnapshot.bytesFor(chosen.size()) + PackedFile.HEADER_BYTES + ofChunks;
    }

    /** Returns an upper bound on the timestamps of the entries in the packed file. */
    long newestMs() {
        return chunksOfFile().mapToLong(Chunk::newestTimeMs).max().orElse(0);
    }

    private Stream<Chunk> chunksOfFile() {
        return Stream.concat(chunks.stream(), ofUnpacked.stream());
    }

    /** Writes the entries of the packed file. */
    void writeFile(PackedFileWriter out) throws IOException {
        List<List<Chunk>> sources = new ArrayList<>(entries.stored());
        sources.add(List.copyOf(entries.packed().blocks()));
        sources.add(ofUnpacked);
        SortedMerge.write(sources, out);
    }
}
