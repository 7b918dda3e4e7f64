/**
 * Holds producer state without loss, in a few bytes for each entry, in the heap and on disk. It
 * does not decide when to pack or to move. It knows no client and no class of Kafka, writes no log
 * line, and needs no native library.
 *
 * <p>An <i>entry</i> is the state of one producer ID in one log. It is either <i>unpacked</i>, as
 * Kafka's own {@code ProducerStateEntry}, or <i>packed</i>: encoded in a block.
 *
 * <p>The package {@code map} has a log's entries, {@code run} those of them that are on disk,
 * {@code file} the formats of the files, and {@code block} the encoding. The package {@code ids}
 * has a coordinator's transactional IDs.
 */
package io.tollgate.kafka.store;
