//! Chooses the size of a ring's next layer, which is a guess at the keys to come.
//!
//! A period's first layer follows the earlier periods. If it fills up, the period grows by further
//! layers, which follow its own pace. This file has the rules for any ring. The engine adds those
//! for principals that share a memory, and the filter those for a ring that has one to itself.

use super::shape::{Shape, Sizing, BLOCK_BYTES, VERY_LARGE_DIVISOR};
use super::{Ring, Window};

/// A layer takes at most an eighth of the memory, unless a period is known to bring more keys.
pub(crate) const LARGEST_LAYER_DIVISOR: u64 = 8;
/// Layers more than double only within the first eighth of the memory. So bursts that looked like
/// floods waste no more than that.
const FLOOD_MEMORY_DIVISOR: u64 = 8;
/// A flood that ends at once leaves a layer that is at most so many times the one before.
pub(crate) const MOST_GROWTH: u64 = 8;

/// Keys never come quite evenly.
pub(crate) fn with_margin(keys: u64) -> u64 {
    keys.saturating_add(keys / 32)
}

/// What a flood may spend on keys that may never come.
pub(crate) fn flood_bytes(limit: u64, used: u64) -> u64 {
    (limit / FLOOD_MEMORY_DIVISOR).saturating_sub(used)
}

/// A period's first layer, for `capacity` keys. If that would be the largest layer, it gets room
/// for the `proven` keys instead, in up to `period_bytes`. One layer that just fits takes less
/// memory than several, whose shares of the rate are smaller.
pub(crate) fn first_shape(sizing: &Sizing, capacity: u64, proven: u64, period_bytes: u64) -> Shape {
    let shape = sizing.shape(capacity, 0);
    if shape.blocks < sizing.max_blocks {
        return shape;
    }
    sizing.allowing(period_bytes / BLOCK_BYTES).shape(proven, 0)
}

/// The keys that the live periods have recorded. So two windows after a burst, nothing is left of
/// its size.
#[derive(Clone, Copy, Default)]
pub(crate) struct Demand {
    pub(crate) busiest: u64,
    /// The newest first, and 0 if there is no such period.
    pub(crate) by_period: [u64; 3],
    /// Whether there is a second period, and no part of it was evicted.
    pub(crate) is_second_whole: bool,
}

impl Demand {
    pub(crate) fn of(ring: &Ring, window: Window) -> Self {
        let mut demand = Self::default();
        let mut first = 0;
        let periods = ring.live(window).chunk_by(|one, next| one.start_ms == next.start_ms);
        for (age, period) in periods.enumerate() {
            let counts = (first..first + period.len()).map(|index| ring.recorded_in(index));
            let recorded = counts.fold(0, u64::saturating_add);
            if let Some(count) = demand.by_period.get_mut(age) {
                *count = recorded;
            }
            if age == 1 {
                demand.is_second_whole = period.iter().any(|layer| layer.info.shape.growth == 0);
            }
            demand.busiest = demand.busiest.max(recorded);
            first += period.len();
        }
        demand
    }

    /// What each of the newest `periods` has recorded at least.
    pub(crate) fn lasting(self, periods: usize) -> u64 {
        self.by_period.into_iter().take(periods).min().unwrap_or(0)
    }
}

/// The current period, when its layers are full.
pub(crate) struct FullPeriod {
    pub(crate) start_ms: u64,
    /// The newest first.
    pub(crate) shapes: Vec<Shape>,
    /// The keys that the rest of the period brings at its pace so far, with a margin.
    pub(crate) still_to_come: u64,
}

impl FullPeriod {
    /// `None` if the period has no layer yet.
    pub(crate) fn of(ring: &Ring, window: Window) -> Option<Self> {
        let start_ms = ring.recent(window)?.start_ms;
        let layers = ring.iter().take_while(|layer| layer.start_ms == start_ms);
        let shapes: Vec<_> = layers.map(|layer| layer.info.shape).collect();
        let recorded: f64 = shapes.iter().map(|shape| shape.capacity as f64).sum();
        let elapsed_ms = window.now_ms.saturating_sub(start_ms);
        let at_this_pace = recorded * (window.period_ms - elapsed_ms) as f64 / elapsed_ms.max(1) as f64;
        Some(Self { start_ms, shapes, still_to_come: with_margin(at_this_pace as u64) })
    }

    pub(crate) fn next_capacity(&self, sizing: &Sizing, flood_bytes: u64) -> u64 {
        let newest = self.shapes[0];
        let double = newest.capacity.saturating_mul(2);
        if newest.blocks >= sizing.max_blocks / 2 {
            // Twice as much again would be a large part of the memory.
            return self.still_to_come.clamp(newest.capacity / VERY_LARGE_DIVISOR, double);
        }
        if newest.growth == 0 {
            return double;
        }
        // A flood that has filled two layers early will go on, and each layer slows the lookups.
        let affordable = sizing.capacity_of(flood_bytes, newest.growth.saturating_add(1));
        self.still_to_come.min(affordable).clamp(double, newest.capacity.saturating_mul(MOST_GROWTH))
    }
}
