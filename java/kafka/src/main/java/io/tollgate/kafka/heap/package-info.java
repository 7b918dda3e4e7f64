/**
 * Keeps producer state within a share of the heap. Over that budget it packs entries, which loses
 * nothing. If the packed ones overflow, too, it takes three steps: it forgets idle producers,
 * refuses new ones, and at last forgets active ones. docs/design.md explains the policy.
 *
 * <p>The packages below this one do the work: {@code policy} decides, {@code state} counts, {@code
 * steps} acts, and {@code snapshot} saves and loads. Three classes here call them, one for each
 * source of events: {@link Tick} for the budget's thread, {@link LogEvents} for Kafka's logs, and
 * {@link HeapGuard} for requests. {@link HeapBudget} puts all this together, and {@link
 * BudgetMember} joins a broker to it.
 *
 * <p>{@link io.tollgate.kafka.heap.steps.Forgetter} explains the locks.
 */
package io.tollgate.kafka.heap;
