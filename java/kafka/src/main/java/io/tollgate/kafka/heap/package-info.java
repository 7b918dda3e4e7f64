/**
 * Keeps producer state within a share of the heap. Over that budget it packs entries, which loses
 * nothing. If the packed ones overflow, too, it takes three steps: it forgets idle producers,
 * refuses new ones, and at last forgets active ones. docs/heap.md says when each step comes.
 *
 * <p>Each rule has one owner, which decides when it applies, applies it, and reports that:
 *
 * <ul>
 *   <li>{@link Counter} counts. The sums are in {@link Usage}.
 *   <li>{@link Packer} packs.
 *   <li>{@link Forgetter} forgets.
 *   <li>{@link Refuser} refuses. What each client added is in {@link Accounts}.
 *   <li>{@link Snapshots} saves, {@link SnapshotLoads} loads, and {@link Disks} keeps the files.
 *   <li>{@link Sensors} expires the sensors of quotas.
 * </ul>
 *
 * <p>They decide by the {@link Thresholds}, which each tick publishes, and change a log only
 * through {@link TrackedLog}. Three classes call them, one for each source of events: {@link Tick}
 * for the budget's thread, {@link LogEvents} for Kafka's logs, and {@link HeapGuard} for requests.
 * {@link HeapBudget} puts all this together, and {@link BudgetMember} joins a broker to it.
 *
 * <p>Locks: a thread that holds a log's lock takes no other log's. No thread waits for a log's lock
 * while it holds a lock of this package. Assertions check that each change of a log has its lock,
 * except the expiry of packed entries, which needs none.
 */
package io.tollgate.kafka.heap;
