//! Sizes the layers of an engine, whose principals share the memory.
//!
//! Nobody has said how many keys will come. So a principal starts with what its quota allows, and
//! its first layers grow in steps of two. src/engine/maintenance/mod.rs finds the memory.

use super::{Keys, EXACT_SET_CAPACITY};
use crate::ring::growth::{first_shape, flood_bytes, with_margin, Demand, FullPeriod, LARGEST_LAYER_DIVISOR};
use crate::ring::shape::{Shape, Sizing, BLOCK_BYTES};
use crate::ring::Window;

/// A principal starts with at most this part of the largest layer.
const START_DIVISOR: u64 = 8;
/// An announced rate may be far above what comes, and many principals may have it. So its layer
/// takes at most this part of the memory: 64 KiB by default.
const EXPECTED_LAYER_DIVISOR: u64 = 1024;

pub(crate) struct SharedGrowth {
    sizing: Sizing,
    periods: u32,
    limit: u64,
}

impl SharedGrowth {
    /// For a false-positive rate, a window of so many periods, and a memory of `limit` bytes.
    pub(crate) fn new(rate: f64, periods: u32, limit: u64) -> Self {
        Self { sizing: Sizing::new(rate, periods, limit / LARGEST_LAYER_DIVISOR), periods, limit }
    }

    /// The start and the shape of a principal's next layer. `None` if its newest one has room.
    /// `per_hour` is its quota, and `used` what the whole engine has taken of the memory.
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
        let Some(period) = FullPeriod::of(&keys.ring, window) else {
            let min_keys = per_hour.map_or(1, |per_hour| self.start_capacity(per_hour, window.window_ms));
            return Some((window.now_ms, self.first_layer(sizing, keys, min_keys, used, window)));
        };
        // A quota ends a flood.
        let flood_bytes = if per_hour.is_some() { 0 } else { flood_bytes(self.limit, used) };
        Some((period.start_ms, sizing.shape_after(&period.shapes, period.next_capacity(sizing, flood_bytes))))
    }

    /// The first layer of a principal that has none, and is expected to bring so many keys.
    pub(crate) fn expected_layer(&self, keys: &Keys, keys_per_window: u64, window: Window) -> Shape {
        let max_keys = self.sizing.capacity_of(self.limit / EXPECTED_LAYER_DIVISOR, 0).max(1);
        let min_keys = keys_per_window.div_ceil(self.periods.into()).clamp(1, max_keys);
        self.first_layer(&self.sizing, keys, min_keys, 0, window)
    }

    fn first_layer(&self, sizing: &Sizing, keys: &Keys, min_keys: u64, used: u64, window: Window) -> Shape {
        let period_bytes = self.limit / (u64::from(self.periods) + 1);
        let shape_for = |needed: u64| {
            first_shape(
                sizing,
                doubled_capacity(min_keys, needed),
                with_margin(needed).max(min_keys),
                period_bytes,
            )
        };
        // The lesser of two periods leaves out a burst, whose size would fill the memory with empty
        // bits. But a period takes many layers to grow, so it gets room for another burst while
        // memory is plentiful.
        let demand = Demand::of(&keys.ring, window);
        let lasting = demand.lasting(if demand.is_second_whole { 2 } else { 1 });
        let was_burst = lasting < demand.busiest / 2;
        let is_plentiful = || shape_for(demand.busiest).bytes() <= self.limit.saturating_sub(used) / 2;
        let planned = if was_burst && !is_plentiful() { lasting } else { demand.busiest };

        // An exact set that has overflowed has its keys to record again, and more will come.
        let uses_set = keys
            .set()
            .is_none_or(|set| set.entries().any(|(_, recorded_ms)| window.is_retained(recorded_ms)));
        let needed = planned.max(if uses_set { 2 * EXACT_SET_CAPACITY as u64 } else { 0 });
        let is_guess = min_keys < needed && keys.ring.live(window).is_empty();
        if is_guess {
            return sizing.with_share_unused(shape_for(needed));
        }
        shape_for(needed)
    }

    /// The keys that a quota allows in one period, at least 1, and at most an eighth of the largest
    /// layer. A quota may be far above what is used ("a billion: no limit"). What it would take
    /// must not push out what others have recorded. A principal that does use it grows.
    fn start_capacity(&self, per_hour: f64, window_ms: u64) -> u64 {
        let hours = window_ms as f64 / 3_600_000.0;
        let max_keys = self.sizing.capacity_of(self.sizing.max_blocks * BLOCK_BYTES, 0) / START_DIVISOR;
        ((per_hour * hours / f64::from(self.periods)).ceil() as u64).clamp(1, max_keys.max(1))
    }
}

/// `start`, doubled until it holds `needed`. With these steps at most L + log2(peak/start) + 1
/// layers are live.
fn doubled_capacity(start: u64, needed: u64) -> u64 {
    start.saturating_mul(needed.div_ceil(start).checked_next_power_of_two().unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_capacity_multiplies_by_the_window() {
        let start =
            |per_hour, window_ms| SharedGrowth::new(0.001, 4, 1 << 40).start_capacity(per_hour, window_ms);
        assert_eq!(start(1000.0, 3_600_000), 250);
        assert_eq!(start(100.0, 3_600_000), 25);
        assert_eq!(start(1000.0, 7_200_000), 500);
        assert_eq!(start(1.0, 3_600_000), 1);
        assert_eq!(start(0.5, 3_600_000), 1);
    }

    #[test]
    fn no_quota_starts_with_more_than_an_eighth_of_the_largest_layer() {
        let growth = SharedGrowth::new(0.001, 4, 64 << 20);
        for per_hour in [1e9, 1e300, f64::MAX] {
            let start = growth.start_capacity(per_hour, 3_600_000);
            assert!(growth.sizing.shape(start, 0).bytes() <= 1 << 20);
            assert!(start > 390_000, "{start}");
        }
    }

    #[test]
    fn capacity_doubles_until_it_fits() {
        assert_eq!(doubled_capacity(25, 25), 25);
        assert_eq!(doubled_capacity(25, 26), 50);
        assert_eq!(doubled_capacity(25, 10_000), 12_800);
        assert_eq!(doubled_capacity(u64::MAX, 5), u64::MAX);
        assert_eq!(doubled_capacity(3, u64::MAX), u64::MAX);
    }
}
