/**
 * Holds the packed entries that are on disk. A log's {@link EntryStore} is a few immutable sorted
 * {@link Run}s, and the heap has only their index of {@link Extent}s. {@link RunPool} has the open
 * files of all logs.
 */
package io.tollgate.kafka.store.run;
