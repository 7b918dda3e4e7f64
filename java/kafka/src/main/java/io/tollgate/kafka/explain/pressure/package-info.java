/**
 * Says how close producer state is to its limit, who causes that, and what the agent does about it.
 * {@link Gauge} measures, {@link Forecaster} predicts refusals, and {@link HeapDiagnostics} names
 * the topic and the client. {@link StepReporter} logs when each action begins and ends.
 */
package io.tollgate.kafka.explain.pressure;
