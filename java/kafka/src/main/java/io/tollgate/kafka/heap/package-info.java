/**
 * Keeps producer state within a share of the heap. Over that budget it packs entries, which loses
 * nothing. If the packed ones overflow, too, it takes three steps: it forgets idle producers,
 * refuses new ones, and at last forgets active ones. docs/heap.md says when each step comes.
 *
 * <p>Each job has one owner: {@link Usage} counts, {@link Packer} packs, {@link Forgetter} forgets,
 * {@link Refuser} refuses, and {@link Snapshots} saves and loads. They change a log only through
 * {@link TrackedLog}. {@link HeapBudget} calls them, and {@link HeapGuard} connects it to a broker.
 *
 * <p>Locks: a thread that holds a log's lock takes no other log's. No thread waits for a log's lock
 * while it holds a lock of this package.
 */
package io.tollgate.kafka.heap;
