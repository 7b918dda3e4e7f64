package io.tollgate;

// scripts/generate writes the comments on the components, from src/stats.rs.
/**
 * The engine's counts for one principal, or in {@link TollgateTotals} for all together.
 *
 * @param known Calls whose key was used within the window. They were answered Known.
 * @param admitted New keys that were charged to the quota. Their calls were answered Admitted.
 * @param throttled Calls refused because the quota was used up. They were answered Throttled. That
 *     includes the refusals under a key limit.
 * @param reRecorded Keys that were recorded again, without a charge. These are known keys that
 *     moved to the newest layer, and keys that {@code remember} recorded. If callers race to record
 *     the same key again, each is counted.
 * @param ghostHits Keys that were charged again, because they came back just after the window had
 *     ended. They had been forgotten less than a layer period before. If this grows, use a longer
 *     window or more layers.
 * @param livePids Keys remembered now. Exact up to 64, an estimate above. Under a key limit it is
 *     exact at any size.
 * @param layers Live layers of the filter. A principal with up to 64 keys needs none. Neither does
 *     one under a key limit.
 * @param bytes Bytes held for the principal and its keys.
 * @param fill How full the newest layer or the table is, from 0 to 1. In totals, the highest of any
 *     principal. Races can bring it a little above 1.
 * @param falsePositiveRate The share of new keys that would pass as known now, without a charge. In
 *     totals, the highest of any principal. It is measured on the filter's bits.
 * @param ratePerHour New keys admitted per hour, over the last window.
 * @param tokens New keys that may come at once now. NaN without a quota, and in totals.
 * @param quotaPerHour The quota in force, in new keys per hour. NaN without a quota, and in totals.
 */
public record TollgateStats(
        long known,
        long admitted,
        long throttled,
        long reRecorded,
        long ghostHits,
        long livePids,
        long layers,
        long bytes,
        double fill,
        double falsePositiveRate,
        double ratePerHour,
        double tokens,
        double quotaPerHour) {}
