/**
 * Decides what goes to disk. {@link Mover} decides when packed entries leave the heap, and
 * {@link StoreFiles} writes them. For a restart, {@link Snapshots} saves them, and {@link Disks}
 * maintains those files. {@link DiskSpace} decides what fits on a disk, and {@link Dependence}
 * notes there what the broker needs the agent for. {@link Storage} puts these parts together.
 */
package io.tollgate.kafka.keep.disk;
