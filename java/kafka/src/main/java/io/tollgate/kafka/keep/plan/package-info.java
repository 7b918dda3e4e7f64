/**
 * Decides what to pack, move to disk and refuse. Nothing here touches a log, a disk or a clock.
 *
 * <p>Start with {@link Plan}, which defines the terms. A plan follows from the settings ({@link
 * Policy}) and the size of each {@link Kind} of state ({@link UsageSnapshot}). {@link Ledger}
 * decides which client must wait. {@link Gauge} and {@link Projection} only report.
 */
package io.tollgate.kafka.keep.plan;
