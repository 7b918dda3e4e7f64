/**
 * Keeps packed entries over a restart. {@link Snapshots} saves them, {@link SnapshotLoads} loads
 * them, and {@link Disks} maintains their files. {@link SavedClocks} does all three for the
 * entries' idle times.
 */
package io.tollgate.kafka.heap.snapshot;
