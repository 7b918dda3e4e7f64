package io.tollgate.kafka.keep.state;

/** What the agent has failed to do on a disk. */
public enum DiskTrouble {
    /**
     * A log directory could not be listed, so files of an earlier run's store may be left in it.
     */
    UNLISTED,
    /** Packed entries could not move to a log directory, so they stay in the heap. */
    UNMOVED,
    /** A flag file could not be written. */
    UNFLAGGED,
    /** A file that says what the broker needs the agent for could not be updated. */
    UNNOTED,
    /**
     * The packed files in a log's directory could not be renamed, out of reach of Kafka's cleanup.
     */
    UNRENAMED,
    /** The packed files in a log's directory could not be synced. */
    UNSYNCED,
    /** The packed files in a log's directory could not be shrunk or deleted. */
    UNCLEANED,
    /** A log's directory has no space for a second whole packed file. */
    NO_FALLBACK,
    /** The latest snapshot in a log's directory could not get more entries, or fewer. */
    UNADJUSTED,
    /** A snapshot has no packed file, so it has all entries itself. */
    WHOLE_SNAPSHOT,
    /** A snapshot has no packed file, and only the open transactions and the newest entries. */
    PARTIAL_SNAPSHOT,
    /** A snapshot of a loading log has no packed file, and is empty. */
    EMPTY_SNAPSHOT
}
