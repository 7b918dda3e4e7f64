/**
 * Keeps producer state within a share of the heap, the <i>budget</i>. Above the budget, entries are
 * packed and then moved to disk, which loses nothing. New producers are refused only for state that
 * cannot leave the heap. {@link io.tollgate.kafka.heap.policy.Plan} defines the terms, and
 * docs/design.md gives the reasons.
 *
 * <p>The subpackages do the work: {@code policy} decides, {@code state} counts, {@code steps} acts,
 * and {@code snapshot} uses the disks. Three classes here call them, one for each source of events:
 * {@link Tick} for the background thread, {@link LogEvents} for Kafka's logs, and {@link HeapGuard}
 * for requests. {@link HeapBudget} connects all these, and {@link BudgetMember} joins a broker to
 * it.
 *
 * <p>{@link io.tollgate.kafka.heap.state.TrackedLog} explains the order of the locks.
 */
package io.tollgate.kafka.keep;
