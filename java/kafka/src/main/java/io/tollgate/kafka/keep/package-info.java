/**
 * Decides when producer state is packed, moved to disk, saved and loaded, so that it stays within a
 * share of the heap, the <i>budget</i>. This package and {@code store} are all the code that can
 * lose an entry. docs/design.md gives the reasons for its rules.
 *
 * <p>It knows no client, writes no log line, and needs no native library. It publishes a
 * {@code Plan}, which also defines the terms, and tells one {@code KeepListener} what happens.
 *
 * <p>{@link Keeper} puts the parts together. Two classes call them: {@link Tick} for the background
 * thread, and {@link LogEvents} for Kafka's logs. {@code TrackedLog} explains the order of the
 * locks.
 */
package io.tollgate.kafka.keep;
