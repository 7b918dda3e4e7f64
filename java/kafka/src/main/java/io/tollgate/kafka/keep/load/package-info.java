/**
 * Loads the producer snapshots that Kafka's own code cannot load, within the heap budget.
 * {@link SnapshotLoads} reads them, and finds a replacement for a lost file.
 */
package io.tollgate.kafka.keep.load;
