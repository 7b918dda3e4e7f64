package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.snapshot.UnusableFileException;
import io.tollgate.kafka.store.block.PackedEntry;

/**
 * A snapshot whose packed entries cannot be loaded.
 *
 * @param cause names the unusable file, which may be a base of the snapshot's own. It is null if
 *     the file is not at fault, because this Kafka version does not support packing
 * @param nowMs the time of the load, by which entries count as expired
 */
public record LostFile(TrackedLog log, SplitSnapshot snapshot, UnusableFileException cause, long nowMs) {
    /** Whether the snapshot had this entry. A replay also brings expired ones back. */
    public boolean had(PackedEntry entry) {
        return entry.lastOffset() < snapshot.offset()
                && !entry.isExpired(nowMs, log.state().expirationMs());
    }
}
