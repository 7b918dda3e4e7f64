/**
 * Keeps packed entries on disk. {@link Mover} decides when they leave the heap, and {@link
 * StoreFiles} writes them. For a restart, {@link Snapshots} saves them, {@link SnapshotLoads} loads
 * them, and {@link Disks} maintains those files. {@link DiskSpace} decides what fits on a disk.
 */
package io.tollgate.kafka.keep.disk;
