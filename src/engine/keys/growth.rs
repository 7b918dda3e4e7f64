//! Chooses the size of each new layer in an engine, whose principals share one memory limit.
//!
//! Each period gets a first layer, and further ones if that fills up. A layer's [`Shape`] holds its
//! size and its capacity, which is the number of keys that it is sized for. The *largest layer*
//! takes an eighth of the memory limit.
//!
//! The engine is not told how many keys will come, so each layer is sized from the keys that have
//! come. A quota reserves nothing. It only chooses the sizes through which the layers grow, so that
//! a principal that uses all of its quota has layers that fit it exactly. This file reserves no
//! memory: src/engine/maintenance/mod.rs does.
//!
//! Terms are defined in [`engine`](crate::engine#terms) and [`keys`](crate::engine::keys#terms).

use super::{EXACT_KEYS, Keys};
use crate::config::MAX_MEMORY_BYTES;
use crate::ring::Window;
use crate::ring::growth::{Demand, FullPeriod, LARGEST_LAYER_DIVISOR, first_shape, flood_bytes, with_margin};
use crate::ring::shape::{Shape, Sizing};

/// The capacity that is fitted to a quota is at most the largest layer's capacity divided by this
/// number.
const QUOTA_DIVISOR: u64 = 8;

/// The bytes that stand in for a missing memory limit where a layer is sized on a guess.
const DEFAULT_GUESS_LIMIT: u64 = 64 << 20;

/// The rules that size the layers of all principals of one engine.
pub(crate) struct SharedGrowth {
    sizing: Sizing,
    /// The number of periods in a window.
    periods: u32,
    /// The engine's memory limit in bytes.
    limit: u64,
    /// What counts as the limit where a layer is made larger than its keys need, on a guess. It is
    /// lower than `limit` if the user has set none.
    guess_limit: u64,
}

impl SharedGrowth {
    /// Creates the rules for the false-positive rate `rate`, a window of `periods` periods, and a
    /// memory limit of `limit` bytes, if there is one.
    pub(crate) fn new(rate: f64, periods: u32, limit: Option<u64>) -> Self {
        let guess_limit = limit.unwrap_or(DEFAULT_GUESS_LIMIT);
        let limit = limit.unwrap_or(MAX_MEMORY_BYTES);
        Self {
            sizing: Sizing::new(rate, periods, limit / LARGEST_LAYER_DIVISOR),
            periods,
            limit,
            guess_limit,
        }
    }

    /// Plans a principal's next layer: returns the start time of its period, and its shape. Returns
    /// `None` if the current layer still has free capacity.
    ///
    /// `per_hour` is the principal's quota of new keys, and `used` is the bytes of memory that
    /// the whole engine uses.
    pub(crate) fn next_layer(
        &self,
        keys: &Keys,
        per_hour: Option<f64>,
        used: u64,
        window: Window,
    ) -> Option<(u64, Shape)> {
        if keys.ring.free_capacity(window) > 0 {
            return None;
        }
        let sizing = if per_hour.is_some() { &self.sizing.under_quota() } else { &self.sizing };
        let quota_keys = per_hour.map(|per_hour| self.quota_capacity(per_hour, window.window_ms));
        let Some(period) = FullPeriod::of(&keys.ring, window) else {
            // The current period has no layer yet, so a new period starts now.
            return Some((window.now_ms, self.first_layer(sizing, keys, quota_keys, used, window)));
        };
        let mut capacity = period.next_capacity(sizing, flood_bytes(self.guess_limit, used));
        if let Some(quota_keys) = quota_keys {
            // The quota will soon slow a flood down, so beyond its capacity the layers only double.
            capacity = capacity.min(quota_keys.max(period.shapes[0].capacity.saturating_mul(2)));
        }
        Some((period.start_ms, sizing.shape_after(&period.shapes, capacity)))
    }

    /// Returns the shape of a period's first layer, which fits the traffic of the earlier periods.
    /// `quota_keys` is the [`quota_capacity`](Self::quota_capacity) of a principal with a quota,
    /// and `used` is the bytes of memory that the whole engine uses.
    fn first_layer(
        &self,
        sizing: &Sizing,
        keys: &Keys,
        quota_keys: Option<u64>,
        used: u64,
        window: Window,
    ) -> Shape {
        let period_bytes = self.limit / (u64::from(self.periods) + 1);
        let shape_for = |needed: u64| {
            let capacity = fitted_capacity(quota_keys.unwrap_or(1), needed);
            // A layer that would reach the size of the largest layer is instead sized for just the
            // needed keys and a margin. It may then take up to `period_bytes`.
            let shape = first_shape(sizing, capacity, with_margin(needed), period_bytes);
            if quota_keys.is_some_and(|quota_keys| capacity < quota_keys) {
                return sizing.ready_for_flood(shape);
            }
            shape
        };
        // Planning for the smaller of the last two periods ignores a burst, whose size would fill
        // the memory with empty bits. But a period that starts too small needs many layers to grow.
        // So while memory is plentiful, plan for another burst.
        let demand = Demand::of(&keys.ring, window);
        let lasting = demand.lasting(if demand.is_second_whole { 2 } else { 1 });
        let was_burst = lasting < demand.busiest / 2;
        let is_plentiful = || shape_for(demand.busiest).bytes() <= self.guess_limit.saturating_sub(used) / 2;
        let planned = if was_burst && !is_plentiful() { lasting } else { demand.busiest };

        if keys.ring.live(window).is_empty() {
            // The table is full, and no period shows how many more keys will come.
            return sizing.with_share_unused(shape_for(2 * EXACT_KEYS));
        }
        shape_for(planned)
    }

    /// Returns the keys that a quota of `per_hour` allows in one period, up to a maximum.
    fn quota_capacity(&self, per_hour: f64, window_ms: u64) -> u64 {
        let hours = window_ms as f64 / 3_600_000.0;
        // Smaller layers get extra blocks. The maximum keeps those from large layers, also under a
        // quota of a billion that is meant as "no limit".
        let max_keys = self.sizing.capacity_of(self.guess_limit / LARGEST_LAYER_DIVISOR, 0) / QUOTA_DIVISOR;
        ((per_hour * hours / f64::from(self.periods)).ceil() as u64).clamp(1, max_keys.max(1))
    }
}

/// Returns the smallest capacity for `needed` keys that `start` reaches by doubling or by halving.
fn fitted_capacity(start: u64, needed: u64) -> u64 {
    // Doubling bounds the live layers by `L + log2(peak) + 1`: about one for each of the window's
    // `L` periods, and one for each doubling up to `peak`, the most keys in one period.
    let needed = needed.max(1);
    if needed <= start {
        return start >> (start / needed).ilog2();
    }
    start.saturating_mul(needed.div_ceil(start).checked_next_power_of_two().unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_capacity_for_a_quota_multiplies_by_the_window() {
        let start = |per_hour, window_ms| {
            SharedGrowth::new(0.001, 4, Some(1 << 40)).quota_capacity(per_hour, window_ms)
        };
        assert_eq!(start(1000.0, 3_600_000), 250);
        assert_eq!(start(100.0, 3_600_000), 25);
        assert_eq!(start(1000.0, 7_200_000), 500);
        assert_eq!(start(1.0, 3_600_000), 1);
        assert_eq!(start(0.5, 3_600_000), 1);
    }

    #[test]
    fn no_quota_counts_for_more_than_an_eighth_of_the_largest_layer() {
        let growth = SharedGrowth::new(0.001, 4, None);
        for per_hour in [1e9, 1e300, f64::MAX] {
            let start = growth.quota_capacity(per_hour, 3_600_000);
            assert!(growth.sizing.shape(start, 0).bytes() <= 1 << 20);
            assert!(start > 390_000, "{start}");
        }
    }

    #[test]
    fn capacity_doubles_or_halves_until_it_fits() {
        assert_eq!([0, 1, 124, 125, 126].map(|needed| fitted_capacity(250, needed)), [1, 1, 125, 125, 250]);
        assert_eq!(fitted_capacity(25, 25), 25);
        assert_eq!(fitted_capacity(25, 26), 50);
        assert_eq!(fitted_capacity(25, 10_000), 12_800);
        assert_eq!(fitted_capacity(u64::MAX, 5), 7);
        assert_eq!(fitted_capacity(3, u64::MAX), u64::MAX);
    }
}
