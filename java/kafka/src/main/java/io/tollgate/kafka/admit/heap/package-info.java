/**
 * Decides which clients wait while state that cannot leave the heap is at its limit. The plan says
 * which kinds of state are limited.
 *
 * <p>Requests ask the {@link HeapGuard}. {@link Refuser} computes what a request would add, and
 * {@link Ledger} decides, from the {@link Accounts} of its user and address and from the
 * {@link AdmissionPools}.
 */
package io.tollgate.kafka.admit.heap;
