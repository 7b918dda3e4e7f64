/**
 * Brings packed entries over a restart. {@link Snapshots} saves, {@link SnapshotLoads} loads, and
 * {@link Disks} keeps the files.
 */
package io.tollgate.kafka.heap.snapshot;
