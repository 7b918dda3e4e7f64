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
 * An immutable copy of one log's packed entries, with the facts that decide which may be evicted.
 * Do not keep a view for long, because it retains memory that the log has since freed.
 *
 * <p>An entry is <i>idle</i> if its producer has not written to the log for {@code
 * producer.id.quota.min.idle.ms}. A {@link Scope} says which entries an eviction may take, such as
 * only expired or idle ones. Packed entries are stored in compressed <i>blocks</i>, and blocks are
 * grouped into <i>pages</i>.
 *
 * @param isCompacted whether the topic is compacted. The log cleaner keeps a producer's last batch
 *     only while that producer has an entry
 * @param expiredUpToMs the timestamp up to which Kafka considers entries expired
 * @param idle an earlier end offset of the log. All entries below it are idle. Null if the log has
 *     not been observed for that long
 * @param history further entries that count as idle, because a lagging replica has copied them with
 *     old timestamps. Null if the replica has never lagged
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

    /**
     * Returns the test for the entries that may be evicted within this scope. The log's newest
     * entry always stays until it expires, because Kafka does not rebuild its transactions after
     * truncating a log without entries ({@link ProducerMap#isEmpty}).
     */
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

    /**
     * Whether a block or a page of entries may have one that is {@linkplain #evictable evictable}
     * within this scope. If not, the caller can skip it without decoding.
     */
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
     * Returns an upper bound on the bytes that an eviction within this scope can free. A block
     * counts in full if any of its entries may be evicted.
     *
     * <p>If no entry may be evicted, the result is exactly 0, so that the caller knows to try a
     * wider scope. To be sure of that, this method decodes blocks until it finds an evictable
     * entry. That is usually in the first block.
     */
    public long evictableBytes(Scope scope) {
        Predicate<Summary> mayHave = part -> mayHaveEvictable(scope, part);
        long bytes = packed.maxBytesWith(mayHave);
        Stream<PackedEntry> entries = packed.blocksWith(mayHave).flatMap(block -> block.entries().stream());
        return bytes > 0 && entries.anyMatch(evictable(scope)) ? bytes : 0;
    }
}
