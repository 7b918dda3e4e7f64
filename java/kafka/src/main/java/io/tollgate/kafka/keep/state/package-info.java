/**
 * Tracks the producer state that the broker holds. Each of Kafka's logs has a {@link TrackedLog},
 * which counts and packs its entries. {@link Usage} has the totals of all logs, and {@link Planner}
 * keeps the current plan for those totals.
 */
package io.tollgate.kafka.keep.state;
