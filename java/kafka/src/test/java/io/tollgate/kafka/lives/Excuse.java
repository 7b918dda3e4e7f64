package io.tollgate.kafka.lives;

import java.util.Set;

/**
 * Each reason for which the lives accept what would otherwise fail them. A fault can hide behind
 * any of these, so {@link Excuses} fails a run in which one has become common.
 */
enum Excuse {
    // Entries that differ:
    /** Only one twin has an entry that has expired. Kafka's check may come at any time. */
    EXPIRED(5),
    /** An entry expired by a later batch with an older time, which a truncation has cut off. */
    EXPIRED_BY_TRUNCATED_BATCH(1),
    /**
     * Only the agent has an expired entry, with the time of a truncated marker. That marker had the
     * coordinator epoch -1, which no coordinator writes, so the entry shows no trace of it.
     */
    MARKER_WITHOUT_EPOCH(1),
    /** A producer came back after an expiry or a rollback, so a twin knows fewer of its batches. */
    SHORTER_HISTORY(12),

    // Numbers that differ:
    /** ProducerIdCount includes expired entries on disk until the file thread has read them. */
    UNSWEPT_COUNT(16),
    /** The last stable offset is lower, because the high watermark is among merged transactions. */
    MERGED_TRANSACTIONS(3),

    // Steps that change or are left out:
    /** The twins may answer this producer differently, so both fetch its batch. */
    FETCHED_REQUEST(12),
    /** The two cleaners would keep different batches. */
    NO_COMPACTION(1),
    /** A rollback has left only one twin without entries, so it alone would replay nothing. */
    EMPTY_AFTER_ROLLBACK(3),
    /** Kafka cannot replay a non-transactional batch within its producer's open transaction. */
    NEITHER_STARTS(1),
    /** The cleaner fails on a torn segment before the log's start, which Kafka never recovers. */
    NEITHER_COMPACTS(1),

    // Entries that a rollback loses:
    /** Kafka alone loads only its own part of a split snapshot. */
    START_WITHOUT_AGENT(19),
    /** The same after a safe stop, because Kafka falls back from a damaged snapshot to an older. */
    DAMAGE_AFTER_SAFE_STOP(1),

    // Snapshots that Kafka discards. The stock twin's is then damaged, and no entry is excused:
    /** The life has changed or deleted this file. */
    DAMAGED_FILE(3),
    /** A read of this file has failed in this step. */
    FAILED_READ(3),
    /** The disk was nearly full when a load had to write this snapshot. */
    FULL_DISK(20),
    /** A disk error kept the agent from saving this file from the cleaner's unfinished swap. */
    ERROR_IN_SWAP(1),
    /** Kafka has finished such a swap without the agent. */
    SWAP_WITHOUT_AGENT(1),
    /** The power failed before the sync of this file. */
    TORN_FILE(1),

    // Files on a bad disk:
    /** The recovery point has passed a file whose sync has failed. */
    UNSYNCED_FILE(2),
    /** A load could not shrink a full file before it began the next. */
    FURTHER_COPY(2);

    /** Kafka's own behaviour. No other excuse counts while a stock broker would live. */
    static final Set<Excuse> OF_KAFKA = Set.of(NEITHER_STARTS, NEITHER_COMPACTS);

    /** How many of a hundred lives need it, rounded up. {@code make test-lives} prints that. */
    final int usualPercent;

    Excuse(int usualPercent) {
        this.usualPercent = usualPercent;
    }
}
