/**
 * Writes, reads and cleans the snapshots in one log's directory.
 *
 * <p>The agent keeps Kafka's producer snapshots small enough for a broker without the agent.
 * {@link PackedFolder} writes such a snapshot ({@link SplitSnapshot}) with a {@link Selection} of
 * the entries, and a packed file with the others. {@link PackedFileCleaner} shrinks the older
 * packed files and snapshots, and {@link Chains} reads them.
 */
package io.tollgate.kafka.keep.snapshot;
