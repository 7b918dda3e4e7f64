/**
 * Bounds the heap of Kafka's walks over all packed state: {@link ProducerLists} for
 * DescribeProducers, and {@link IdWalks} for ListTransactions and the expiry of transactional IDs.
 * All responses share one {@link ResponseAllowance}.
 */
package io.tollgate.kafka.keep.list;
