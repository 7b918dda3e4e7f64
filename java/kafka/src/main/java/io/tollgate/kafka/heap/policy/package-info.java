/**
 * Decides, and touches no log, disk or clock. {@link Plan} follows from the settings and a {@link
 * UsageSnapshot} of each {@link Kind} of state. The {@link Ledger} says which client has to wait.
 */
package io.tollgate.kafka.heap.policy;
