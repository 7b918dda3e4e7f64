/**
 * Keeps producer state within a share of the heap. Over that budget it packs entries, which loses
 * nothing. If the packed ones overflow, too, it takes three steps: it forgets idle producers,
 * refuses new ones, and at last forgets active ones. docs/design.md explains the policy.
 *
 * <ul>
 *   <li>{@link Plan} decides, from the settings and a {@link Census} of each {@link Kind} of state.
 *       {@link Planner} keeps the plan in force.
 *   <li>{@link Usage} has the live sums. {@link Counter} and {@link Coordinators} count what Kafka
 *       does not report, and the {@link Ledger} what each client holds.
 *   <li>{@link Packer}, {@link Forgetter}, {@link Sensors} and {@link Refuser} carry the plan out.
 *       They change a log only through {@link TrackedLog}.
 *   <li>{@link Snapshots} saves, {@link SnapshotLoads} loads, and {@link Disks} keeps the files.
 * </ul>
 *
 * <p>Three classes call them, one for each source of events: {@link Tick} for the budget's thread,
 * {@link LogEvents} for Kafka's logs, and {@link HeapGuard} for requests. {@link HeapBudget} puts
 * all this together, and {@link BudgetMember} joins a broker to it.
 *
 * <p>Locks: a thread that holds a log's lock takes no other log's. No thread waits for a log's lock
 * while it holds a lock of this package. Assertions check that each change of a log has its lock,
 * except the expiry of packed entries, which needs none.
 */
package io.tollgate.kafka.heap;
