/**
 * Shrinks producer state within the heap. {@link Packer} packs entries, and {@link IdPacker}
 * transactional IDs. {@link Merger} merges ended transactions. {@link Sensors} and
 * {@link IdleVerifications} remove what is idle.
 */
package io.tollgate.kafka.keep.pack;
