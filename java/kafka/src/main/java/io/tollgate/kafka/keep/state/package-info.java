/**
 * Tracks the producer state that the broker holds. Each of Kafka's logs has a {@link TrackedLog}.
 * {@link Usage} has the totals of all logs, and {@link Planner} keeps the current plan for those
 * totals. {@link HeapState} holds them all, and a {@link KeepListener} hears what happens to them.
 */
package io.tollgate.kafka.keep.state;
