package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.heap.policy.EvictionCutoff.Scope;
import io.tollgate.kafka.heap.state.IdleClock.History;
import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.PackedEntries;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.Summary;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One log's packed entries at one moment, and all that decides which may go. It never changes. Do
 * not keep it, because it holds blocks in the heap that the log has since replaced.
 *
 * @param isCompacted the cleaner keeps a producer's last batch only while the producer has an entry
 * @param idle null if no mark is old enough
 * @param history null if the replica has never been behind
 */
public record LogView(
        String topic,
        PackedEntries packed,
        boolean isCompacted,
        long expiredUpToMs,
        OffsetSample idle,
        History history) {

    public boolean isExpired(PackedEntry entry) {
        return Block.forExpiry(entry.lastTimeMs()) <= expiredUpToMs;
    }

    public boolean isIdle(PackedEntry entry) {
        return idle != null && idle.covers(entry) || history != null && history.covers(entry);
    }

    /** The newest entry stays, so that {@link ProducerMap#isEmpty} is right after a restart. */
    public Predicate<PackedEntry> evictable(Scope scope) {
        PackedEntry newest = packed.newest();
        return entry -> isExpired(entry) || isWithin(scope, entry) && !entry.equals(newest);
    }

    private boolean isWithin(Scope scope, PackedEntry entry) {
        return switch (scope) {
            case EXPIRED -> false;
            case IDLE_NON_TRANSACTIONAL ->
                !isCompacted && idle != null && idle.covers(entry) && !entry.isTransactional();
            case IDLE_MEASURED -> idle != null && idle.covers(entry);
            case IDLE -> isIdle(entry);
            case ACTIVE -> true;
        };
    }

    /** If false, no entry of this block or page is {@link #evictable}. */
    public boolean mayHaveEvictable(Scope scope, Summary part) {
        if (part.oldestTimeMs() <= expiredUpToMs) {
            return true;
        }
        return switch (scope) {
            case EXPIRED -> false;
            case IDLE_NON_TRANSACTIONAL -> !isCompacted && idle != null && idle.mayCoverNonTransactional(part);
            case IDLE_MEASURED -> idle != null && idle.mayCover(part);
            case IDLE -> idle != null && idle.mayCover(part) || history != null && history.mayCover(part);
            case ACTIVE -> true;
        };
    }

    /**
     * An upper bound, because a block counts in full if one of its entries may go. But it is 0 if
     * no entry may go, or the ladder would never get past this rung. To find that out, it usually
     * decodes one block. It decodes more only where old timestamps come with new offsets.
     */
    public long evictableBytes(Scope scope) {
        Predicate<Summary> mayHave = part -> mayHaveEvictable(scope, part);
        long bytes = packed.maxBytesWith(mayHave);
        Stream<PackedEntry> entries = packed.blocksWith(mayHave).flatMap(block -> block.entries().stream());
        return bytes > 0 && entries.anyMatch(evictable(scope)) ? bytes : 0;
    }
}
