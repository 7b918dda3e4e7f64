/**
 * The agent's lines in the broker's log, and the count of its own failures.
 */
package io.tollgate.kafka.log;
