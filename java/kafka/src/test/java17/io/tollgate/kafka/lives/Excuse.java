package io.tollgate.kafka.lives;

/**
 * Each reason for which the lives accept what would otherwise fail them. A fault can hide behind
 * any of these, so {@link Excuses} fails a run in which one has become common. Each counts only
 * after its own cause, and only for the producers or files that this cause has hit.
 */
enum Excuse {
    // Entries that differ:
    /** Only one twin has an entry that had expired when the agent loaded or rewrote a snapshot. */
    EXPIRED(13),
    /** An entry expired by a later batch with an older time, which a truncation has cut off. */
    EXPIRED_BY_TRUNCATED_BATCH(1),
    /**
     * Only the agent has an expired entry, with the time of a truncated marker. That marker had the
     * coordinator epoch -1, which no coordinator writes, so the entry shows no trace of it.
     */
    MARKER_WITHOUT_EPOCH(1),
    /** A producer came back after an expiry or a rollback, so a twin knows fewer of its batches. */
    SHORTER_HISTORY(17),
    /** A replay for a lost file has found more batches than the stock twin's snapshot has. */
    LONGER_HISTORY(10),
    /** Such a replay has read a compacted log, from which the producer's marker may be gone. */
    REPLAY_AFTER_COMPACTION(1),
    /** No older snapshot could stand in for a lost file, and the agent has counted the entry. */
    FORGOTTEN(3),

    // Numbers that differ:
    /** ProducerIdCount includes expired entries on disk until the file thread has read them. */
    UNSWEPT_COUNT(16),
    /** The last stable offset is lower, because the high watermark is among merged transactions. */
    MERGED_TRANSACTIONS(5),

    // Steps that change or are left out:
    /** The twins may answer this producer differently, so both fetch its batch. */
    FETCHED_REQUEST(17),
    /** The two cleaners would keep different batches. */
    NO_COMPACTION(1),
    /** A rollback has left only one twin without entries, so it alone would replay nothing. */
    EMPTY_AFTER_ROLLBACK(3),
    /** Kafka cannot replay a non-transactional batch within its producer's open transaction. */
    NEITHER_STARTS(1),
    /** The cleaner fails on a torn segment before the log's start, which Kafka never recovers. */
    NEITHER_COMPACTS(1),
    /**
     * A truncation has opened a transaction again whose first batch the cleaner had removed. The
     * replay for a lost file cannot open it there, so the life ends.
     */
    TRANSACTION_WITHOUT_RECORDS(2),

    // Entries that a rollback loses:
    /** Kafka alone loads only its own part of a split snapshot. */
    START_WITHOUT_AGENT(19),
    /** The same after a safe stop, because Kafka falls back from a damaged snapshot to an older. */
    DAMAGE_AFTER_SAFE_STOP(1),

    // Causes of a lost file or an empty snapshot. They excuse no entry themselves:
    /** The life has changed or deleted this file, or a backup has missed it. */
    DAMAGED_FILE(24),
    /** A read of this file has failed in this step. */
    FAILED_READ(6),
    /** The disk was nearly full when the agent had to write this snapshot. */
    FULL_DISK(20),
    /** A disk error kept the agent from saving this file from the cleaner's unfinished swap. */
    ERROR_IN_SWAP(1),
    /** Kafka has finished such a swap without the agent. */
    SWAP_WITHOUT_AGENT(1),
    /** The power failed before the sync of this file. */
    TORN_FILE(1),

    // Files on a bad disk:
    /** The recovery point has passed a file whose sync has failed. */
    UNSYNCED_FILE(7),
    /** A load could not shrink a full file before it began the next. */
    FURTHER_COPY(3);

    /** How many of a hundred lives need it, rounded up. {@code make test-lives} prints that. */
    final int usualPercent;

    Excuse(int usualPercent) {
        this.usualPercent = usualPercent;
    }
}
