/**
 * Stores a coordinator's finished transactional IDs without loss, in a few bytes each. The package
 * uses no class of Kafka, and does not decide when to pack.
 *
 * <p>An ID is <i>finished</i> if it has no transaction and no change under way. It is either
 * <i>unpacked</i>, as Kafka's own {@code TransactionMetadata}, or <i>packed</i>: a row of numbers in
 * an {@link IdBlock}. {@link IdMap} replaces Kafka's own map of IDs, and explains why packing is
 * safe. Nothing here is a stored format, because Kafka's log has every ID.
 */
package io.tollgate.kafka.store.ids;
