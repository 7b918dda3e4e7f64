/**
 * Stores a log's producer entries in a few bytes each, and loses nothing of them. It is plain Java,
 * uses no class of Kafka, and does not decide when to pack.
 *
 * <p>{@link ProducerMap} takes the place of Kafka's own map. Its packed part is {@link
 * PackedEntries}, a sorted run of {@link Block}s that never changes: each change makes a new run,
 * which shares most blocks with the old one. So a change that fails has changed nothing, and a
 * reader needs no lock.
 *
 * <p>On disk, {@link PackedFolder} writes a {@link SplitSnapshot} and its {@link PackedFile}.
 * {@link PackedFileCleaner} shrinks the older files, and {@link Chains} reads them.
 *
 * <p>{@link PackingSelfTest} tries what all this assumes about Kafka.
 */
package io.tollgate.kafka.pack;
