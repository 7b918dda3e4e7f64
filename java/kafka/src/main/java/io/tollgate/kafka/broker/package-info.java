/**
 * Kafka, behind interfaces without a Kafka type. No other package of this module uses Kafka's
 * classes. The calls here are the same in all supported versions. Those that differ are in
 * {@code io.tollgate.kafka.compat}, and {@code Generation} lists which ones a version needs.
 */
package io.tollgate.kafka.broker;
