/**
 * Connects {@code keep}, {@code admit} and {@code explain} to the JVM's one {@link HeapBudget}, and
 * has no rule of its own. {@link EventRouter} shows who hears each event of {@code keep}, and
 * {@link BrokerMembership} what each JMX attribute reads.
 */
package io.tollgate.kafka.wiring;
