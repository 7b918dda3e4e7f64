/**
 * What an operator sees: the JMX beans, and the lines about throttled users and their clients. The
 * parts of a guard reach the beans through their {@code Context}.
 */
package io.tollgate.kafka.report;
