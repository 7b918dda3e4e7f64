/**
 * Carries the plan out: {@link Packer}, {@link Sensors}, {@link Forgetter} and {@link Refuser}.
 * {@link StepReporter} says in the log when each of them begins and ends.
 */
package io.tollgate.kafka.heap.steps;
