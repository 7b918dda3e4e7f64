package io.tollgate.kafka.lives;

/**
 * The broker dies within a step, or at its end if that has fewer calls.
 *
 * @param afterCalls the writes, syncs, renames and deletions that still happen
 * @param lossSeed null if only the process dies. Otherwise unsynced bytes are lost, too
 */
record Crash(int afterCalls, Long lossSeed) {}
