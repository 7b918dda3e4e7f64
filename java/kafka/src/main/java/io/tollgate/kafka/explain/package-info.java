/**
 * Tells the operator what happens to producer state, in the log and in JMX. It decides nothing, so
 * a fault here cannot lose an entry or refuse a client.
 *
 * <p>{@link Explainer} puts the parts together. {@link HeapLog} and {@link DiskLog} have the lines
 * about single events. The package {@code pressure} says how close the broker is to its limit, and
 * {@code removal} whether the agent can go.
 */
package io.tollgate.kafka.explain;
