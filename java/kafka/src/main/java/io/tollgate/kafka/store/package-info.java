/**
 * Stores a log's producer entries without loss, in a few bytes each. The package uses no class of
 * Kafka, and does not decide when to pack.
 *
 * <p>An <i>entry</i> is the state of one producer ID in one log. It is either <i>unpacked</i>, as
 * Kafka's own {@code ProducerStateEntry}, or <i>packed</i>: encoded in a {@link Block}.
 *
 * <p>{@link ProducerMap} replaces Kafka's own map of entries. It keeps the packed ones in {@link
 * PackedEntries}, an immutable sorted list of blocks. Each change makes a new list, which shares
 * most blocks with the old one. So a change that fails has changed nothing, and a reader needs no
 * lock. When the heap has no room for them, blocks move to the {@link EntryStore} on disk.
 *
 * <p>For a restart, the agent keeps Kafka's producer snapshots small enough for a broker without
 * the agent. {@link PackedFolder} writes such a snapshot ({@link SplitSnapshot}), and a {@link
 * PackedFile} with the entries. {@link PackedFileCleaner} shrinks the older packed files and
 * snapshots, and {@link Chains} reads them.
 *
 * <p>{@link PackingSelfTest} checks this package's assumptions on the running Kafka.
 */
package io.tollgate.kafka.store;
