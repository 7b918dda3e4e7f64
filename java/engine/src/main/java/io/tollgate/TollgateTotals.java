package io.tollgate;

// scripts/generate writes the comments on the components, from src/stats.rs.
/**
 * The engine's counts for all principals together.
 *
 * @param stats Sums over all principals. The counters include dropped ones.
 * @param principals Principals remembered now.
 * @param overflowInterns Times that a principal found no room. There was no slot or no memory for
 *     the name, so its key was refused.
 * @param evictedLayers Layers that were forgotten early to stay within {@code maxMemoryBytes}.
 *     Their keys count as new again.
 * @param memoryBytes Bytes that the whole engine holds now, never more than {@code maxMemoryBytes}.
 * @param timeJumps Jumps of the clock: times over a window ahead, unusable times, and steps back
 *     that the engine has followed. If this grows in a busy engine, callers use different clocks or
 *     units.
 */
public record TollgateTotals(
        TollgateStats stats,
        long principals,
        long overflowInterns,
        long evictedLayers,
        long memoryBytes,
        long timeJumps) {}
