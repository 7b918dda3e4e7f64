/**
 * Brings packed entries over a restart. {@link Snapshots} saves, {@link SnapshotLoads} loads, and
 * {@link Disks} keeps the files. {@link SavedClocks} does all three for the entries' idle times.
 */
package io.tollgate.kafka.heap.snapshot;
