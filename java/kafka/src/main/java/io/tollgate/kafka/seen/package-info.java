/**
 * Remembers which producers a broker has had. Neither the quota nor the heap's budget treats them
 * as new after a restart or a leader move. It also works in a Kafka that the budget does not fit.
 */
package io.tollgate.kafka.seen;
