/**
 * What the broker holds. Each log is a {@link TrackedLog}, and changes only through that. {@link
 * Usage} has the live sums, and {@link Planner} keeps the plan that fits them in force.
 */
package io.tollgate.kafka.heap.state;
