/**
 * Decides what to pack and to move to disk, and which kinds of state to limit. Nothing here touches
 * a log, a disk or a clock.
 *
 * <p>Start with {@link Plan}, which defines the terms. A plan follows from the settings
 * ({@link Policy}), the constants ({@link Tuning}) and the size of each {@link Kind} of state
 * ({@link UsageSnapshot}).
 */
package io.tollgate.kafka.keep.plan;
