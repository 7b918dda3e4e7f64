/**
 * Counts the new producers of each client, and judges who leaks. No refusal depends on it, because
 * clients choose their own IDs.
 *
 * <p>{@link NewProducers} is the entry. It counts each producer for its {@link Application}, and
 * follows a {@link Sample} of them, to see whether they write again. {@link Evidence} has the rules
 * that tell a leak from a deployment, and {@link LeakName} finds the name of the quota that stops
 * it. The verdict is a {@link Leak}, which the log, {@code status} and the metrics all show.
 */
package io.tollgate.kafka.clients;
