/**
 * Remembers the producer IDs that a broker has seen. So neither the quota nor the heap budget
 * treats those producers as new after a restart or a change of leader. This package also works on
 * Kafka versions that the heap budget does not support.
 */
package io.tollgate.kafka.admit.seen;
