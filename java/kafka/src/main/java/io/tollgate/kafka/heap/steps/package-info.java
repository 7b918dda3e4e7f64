/**
 * Carries out the plan: {@link Packer} packs entries, {@link Sensors} removes idle sensors, {@link
 * Forgetter} evicts, and {@link Refuser} refuses. {@link StepReporter} logs when each of these
 * actions begins and ends, and {@link Forecaster} predicts the next one.
 */
package io.tollgate.kafka.heap.steps;
