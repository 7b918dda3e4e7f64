/**
 * Holds the entries of one log. {@link ProducerMap} replaces Kafka's own map of entries. It keeps
 * the packed ones in {@link PackedEntries}, an immutable sorted list of blocks. Each change makes a
 * new list, which shares most blocks with the old one. So a change that fails has changed nothing,
 * and a reader needs no lock. When the heap has no room for them, blocks move to the
 * {@code EntryStore} on disk.
 *
 * <p>{@link PackingSelfTest} checks the assumptions of packing on the running Kafka.
 */
package io.tollgate.kafka.store.map;
