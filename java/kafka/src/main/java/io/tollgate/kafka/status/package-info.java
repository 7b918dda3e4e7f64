/**
 * The command {@code java -jar tollgate-kafka-agent.jar status}. It runs in a JVM of its own,
 * without Kafka's classes or the native library, and knows the agent only by its MBeans.
 *
 * <p>Each {@code Target} gives a JMX connection, and that gives a {@code Reading}. {@code
 * Diagnosis} turns the reading into a {@code Row}, which {@code Table} or {@code Json} prints.
 *
 * <p>The jar's other command, {@code check}, shares the verdicts and the exit statuses.
 */
package io.tollgate.kafka.status;
