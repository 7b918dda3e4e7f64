package io.tollgate.kafka.lives;

import java.util.Set;

/**
 * Each reason for which the lives accept what would otherwise fail them. A fault can hide behind
 * any of these, so {@link Excuses} fails a run in which one has become common.
 */
enum Excuse {
    // Entries that differ:
    /** Only one twin has an entry that has expired. Kafka's check may come at any time. */
    EXPIRED(26),
    /** An entry expired by a later batch with an older time, which a truncation has cut off. */
    EXPIRED_BY_TRUNCATED_BATCH(1),
    /**
     * Only the agent has an expired entry, with the time of a truncated marker. That marker had the
     * coordinator epoch -1, which no coordinator writes, so the entry shows no trace of it.
     */
    MARKER_WITHOUT_EPOCH(1),
    /** The agent has forgotten this very producer, for a cause that {@link Losses} accepts. */
    FORGOTTEN(32),
    /** A producer came back after one of those, so a twin knows fewer of its batches. */
    SHORTER_HISTORY(18),

    // Offsets that differ:
    /** The last stable offset is lower, because the high watermark is among merged transactions. */
    MERGED_TRANSACTIONS(6),

    // Steps that change or are left out:
    /** The twins may answer this producer differently, so both fetch its batch. */
    FETCHED_REQUEST(10),
    /** The two cleaners would keep different batches. */
    NO_COMPACTION(2),
    /** A rollback has left only one twin without entries, so it alone would replay nothing. */
    EMPTY_AFTER_ROLLBACK(1),
    /** Kafka cannot replay a non-transactional batch within its producer's open transaction. */
    NEITHER_STARTS(1),
    /** The cleaner fails on a torn segment before the log's start, which Kafka never recovers. */
    NEITHER_COMPACTS(1),

    // Forgetting that seems early:
    /** The state reaches the threshold only with the open transactions of this step. */
    OPEN_TRANSACTIONS(18),
    /** The same with those of earlier steps, which a replay opens again. */
    REPLAYED_TRANSACTIONS(2),
    /** The same with those of a step at the same time, whose round of eviction may go on. */
    UNFINISHED_ROUND(1),
    /** The unexpired entries exceed their limit only with the first block of each log. */
    FIRST_BLOCK(1),
    /** An agent that cannot read the settings leaves heap for the cleaner's default buffer. */
    CLEANER_BUFFER(1),
    /** A marker has left an entry only its time, which passes without a tick. */
    IDLE_BY_WALL_CLOCK(1),
    /** A start has replayed a batch whose time has expired, and removed that entry at once. */
    EXPIRED_IN_REPLAY(1),

    // Entries that a rollback loses:
    /** Kafka alone loads only its own part of a split snapshot. */
    START_WITHOUT_AGENT(15),
    /** The same after a safe stop, because Kafka falls back from a damaged snapshot to an older. */
    DAMAGE_AFTER_SAFE_STOP(1),

    // Snapshots that Kafka discards. The stock twin's is then damaged, and no entry is excused:
    /** The life has changed or deleted this file. */
    DAMAGED_FILE(3),
    /** A read of this file has failed in this step. */
    FAILED_READ(4),
    /** The disk was nearly full when a load had to write this snapshot. */
    FULL_DISK(18),
    /** A disk error kept the agent from saving this file from the cleaner's unfinished swap. */
    ERROR_IN_SWAP(1),
    /** Kafka has finished such a swap without the agent. */
    SWAP_WITHOUT_AGENT(1),
    /** The power failed before the sync of this file. */
    TORN_FILE(1),

    // Files on a bad disk:
    /** The recovery point has passed a file whose sync has failed. */
    UNSYNCED_FILE(3),
    /** A load could not shrink a full file before it began the next. */
    FURTHER_COPY(1);

    /** Kafka's own behaviour. No other excuse counts while a stock broker would live. */
    static final Set<Excuse> OF_KAFKA = Set.of(NEITHER_STARTS, NEITHER_COMPACTS);

    /** How many of a hundred lives need it, rounded up. {@code make test-lives} prints that. */
    final int usualPercent;

    Excuse(int usualPercent) {
        this.usualPercent = usualPercent;
    }
}
