/**
 * Encodes entries. A {@link PackedEntry} is one entry as primitive values, and a {@link Block} is a
 * group of them in {@link BlockFormat}, which is a stored format.
 */
package io.tollgate.kafka.store.block;
