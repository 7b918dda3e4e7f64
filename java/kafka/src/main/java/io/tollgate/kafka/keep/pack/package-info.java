/**
 * Carries out the plan: {@link Packer} packs entries, {@link Sensors} removes idle sensors, and
 * {@link Refuser} refuses. {@link StepReporter} logs when each action begins and ends, and {@link
 * Forecaster} predicts refusals.
 */
package io.tollgate.kafka.keep.pack;
