package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Hears what happens to producer state, and what the agent does with it. Together with the {@link
 * Plan}, it is all that the code which keeps entries tells the code which refuses clients and
 * writes log lines.
 *
 * <p>Each call comes on the thread that caused it, which may hold a log's lock. So a listener takes
 * no log's lock, except in {@link #sampled} and {@link #ticked}. Nothing that it does or returns
 * changes an entry.
 */
public interface KeepListener {
    // The life of a log.

    /** Whether {@link #entryAdded} is wanted even while the heap budget is off. */
    boolean wantsEntries();

    /** Kafka has finished loading a log. The agent has yet to pack what the load left unpacked. */
    void logOpened(TrackedLog log);

    /** The entries of a log that has just been opened are packed and moved as the plan demands. */
    void logSettled(TrackedLog log);

    /** An open log has got packed entries from a snapshot, as after a truncation. */
    void logReloaded(TrackedLog log);

    void logClosed(TrackedLog log);

    /** Kafka has added an entry to a log, which may still be loading. */
    void entryAdded(TrackedLog log, long producerId);

    /** A loading log has dropped an entry as expired, although its producer may still run. */
    void entryExpiredInLoad(TrackedLog log, long producerId);

    /** An open log has got a verification for a transactional write. */
    void verificationAdded(TrackedLog log, long producerId);

    // The passes of the background thread.

    /** The usage is up to date, and this pass is about to act on it. */
    void counted(Policy policy, long nowMs);

    /** The idle times of all logs were sampled, which happens in only some passes. */
    void sampled(Plan plan, long nowMs);

    /** A pass ends. Returns whether the listener has work left, so that the next begins at once. */
    boolean ticked(Policy policy);

    // The steps that protect the heap.

    /**
     * Entries were packed, or would be if the policy allowed it.
     *
     * @param usedBytes the size of producer state before that
     */
    void packed(Policy policy, long usedBytes, long entries);

    /** Transactional IDs were packed, or would be in another mode. */
    void packedIds(long ids);

    /** Transactional IDs are packed in a mode that does not pack, or they would fill the heap. */
    void packedIdsAgainstMode();

    /** Packed entries were moved to disk. */
    void moved(long entries);

    /**
     * Idle sensors were removed, or would be if the policy allowed it.
     *
     * @param usedBytes the size of all sensors before that
     */
    void removedSensors(Policy policy, long usedBytes, long sensors);

    /** A response to ListTransactions lacks finished IDs, because they would fill the heap. */
    void shortenedIdList();

    /** A response got no heap, so its request has to be repeated. */
    void deniedResponse();

    /** The heap stays nearly full of something other than producer state. */
    void heapStaysFull(Policy policy, Jvm.Reading reading);

    // The disks.

    /**
     * Whether the broker depends on the agent now. It comes in each pass that has counted the
     * state, and never on two threads at once.
     */
    void dependenceChecked(boolean depends);

    /**
     * The broker depends on the agent, but was started in a way in which no start can check that.
     */
    void dependsWithoutStartCheck();

    /**
     * A disk has not done what the agent asked of it. That alone loses no entry.
     *
     * @param where the file or directory, as each {@link DiskTrouble} says
     * @param cause the error, or null for {@link DiskTrouble#NO_FALLBACK}
     */
    void diskFailed(DiskTrouble trouble, Path where, Exception cause);

    /** A log's store has failed, so its log directory is about to go offline. */
    void storeFailed(TrackedLog log, IOException cause);

    /** A packed file is lost, and Kafka replays the log from an older snapshot at this offset. */
    void rebuilt(LostFile lost, long fromOffset);

    /**
     * A packed file is lost, and up to this many entries with it. With 0, a replay has found all.
     */
    void forgot(LostFile lost, long entries);
}
