//! Chooses the size of a ring's next Bloom filter [layer](super#terms), which is a guess at the
//! keys to come.
//!
//! A layer's *capacity* is the number of keys that it can take, and its *shape* is its capacity and
//! its size. Each period of time gets a first layer, which is sized from the key counts of the
//! earlier periods. If that fills up, the period grows by further layers, which are sized from how
//! fast its own keys have come.
//!
//! A further layer usually doubles the capacity. During a flood of keys it may grow faster, but
//! only while little of the memory limit is in use.
//!
//! This file has the rules for any ring. src/engine/keys/growth.rs adds those for principals that
//! share a memory limit, and src/filter/growth.rs those for a filter.

use super::shape::{BLOCK_BYTES, Shape, Sizing, VERY_LARGE_DIVISOR};
use super::{Ring, Window};

/// The divisor for the maximum size of one layer: an eighth of the memory limit. The only exception
/// is the first layer of a period that is known to need more.
pub(crate) const LARGEST_LAYER_DIVISOR: u64 = 8;
/// The divisor that limits fast growth to an eighth of the memory limit. A new layer may have more
/// than twice the capacity of the previous one only if the new layer and all memory in use fit into
/// that eighth together. So a short burst that is mistaken for a lasting flood wastes at most an
/// eighth of the memory limit.
const FLOOD_MEMORY_DIVISOR: u64 = 8;
/// The maximum ratio between the capacities of a layer and the previous layer of its period. It
/// bounds the memory that is wasted if a flood of keys ends suddenly.
pub(crate) const MAX_GROWTH_FACTOR: u64 = 8;

/// Returns `keys` plus a margin of 1/32, because keys never come quite evenly.
pub(crate) fn with_margin(keys: u64) -> u64 {
    keys.saturating_add(keys / 32)
}

/// Returns the maximum bytes of a new layer that has more than twice the capacity of the previous
/// one: an eighth of the memory `limit`, minus the bytes that are `used` already.
pub(crate) fn flood_bytes(limit: u64, used: u64) -> u64 {
    (limit / FLOOD_MEMORY_DIVISOR).saturating_sub(used)
}

/// Returns the shape of a period's first layer. It is normally sized for `capacity` keys.
///
/// If such a layer would reach the maximum layer size of `sizing`, it is sized more tightly, for
/// `needed_keys`, but may be as large as `period_bytes`. The alternative is several layers, and
/// they take more memory, because each further layer must have a lower false-positive rate.
pub(crate) fn first_shape(sizing: &Sizing, capacity: u64, needed_keys: u64, period_bytes: u64) -> Shape {
    let shape = sizing.shape(capacity, 0);
    if shape.blocks < sizing.max_blocks {
        return shape;
    }
    sizing.allowing(period_bytes / BLOCK_BYTES).shape(needed_keys, 0)
}

/// The number of keys that each unexpired period of a ring has recorded. New layers are sized from
/// these counts. Expired periods are left out, so that a past burst stops making new layers large.
/// Two windows after a burst, all layers that it has enlarged have expired.
#[derive(Clone, Copy, Default)]
pub(crate) struct Demand {
    /// The highest number of keys that one unexpired period has recorded.
    pub(crate) busiest: u64,
    /// The numbers of keys that the three newest unexpired periods have recorded, the newest first.
    /// A missing period has 0.
    pub(crate) by_period: [u64; 3],
    /// Whether the second-newest period is unexpired, and none of its layers was evicted. Only then
    /// is its count in `by_period` complete.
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

    /// Returns the lowest key count among the newest `periods` periods. That is the lasting demand:
    /// a burst raises it only if the burst went on through all of these periods.
    pub(crate) fn lasting(self, periods: usize) -> u64 {
        self.by_period.into_iter().take(periods).min().unwrap_or(0)
    }
}

/// A summary of the current period at a moment when all its layers are full. The period's next
/// layer is sized from it.
pub(crate) struct FullPeriod {
    pub(crate) start_ms: u64,
    /// The shapes (capacity and size) of the period's layers, the newest first.
    pub(crate) shapes: Vec<Shape>,
    /// The number of keys that the rest of the period will bring if they keep coming as fast as so
    /// far, plus a margin.
    pub(crate) still_to_come: u64,
}

impl FullPeriod {
    /// Returns the summary of the ring's current period, whose layers must be full. Returns `None`
    /// if that period has no layer yet.
    pub(crate) fn of(ring: &Ring, window: Window) -> Option<Self> {
        let start_ms = ring.recent(window)?.start_ms;
        let layers = ring.iter().take_while(|layer| layer.start_ms == start_ms);
        let shapes: Vec<_> = layers.map(|layer| layer.info.shape).collect();
        let recorded: f64 = shapes.iter().map(|shape| shape.capacity as f64).sum();
        let elapsed_ms = window.now_ms.saturating_sub(start_ms);
        let extrapolated = recorded * (window.period_ms - elapsed_ms) as f64 / elapsed_ms.max(1) as f64;
        Some(Self { start_ms, shapes, still_to_come: with_margin(extrapolated as u64) })
    }

    /// Returns the number of keys for which the period's next layer should be sized. That is
    /// usually twice the capacity of the previous layer. During a flood it is more, as long as the
    /// new layer takes at most `flood_bytes`. If the previous layer is very large, it may be less.
    pub(crate) fn next_capacity(&self, sizing: &Sizing, flood_bytes: u64) -> u64 {
        let newest = self.shapes[0];
        let double = newest.capacity.saturating_mul(2);
        if newest.blocks >= sizing.max_blocks / 2 {
            // The layers are so large that blind doubling could waste much of the memory.
            return self.still_to_come.clamp(newest.capacity / VERY_LARGE_DIVISOR, double);
        }
        if newest.growth == 0 {
            return double;
        }
        // A flood that has filled two layers early will go on, and each layer slows the lookups.
        let affordable = sizing.capacity_of(flood_bytes, newest.growth.saturating_add(1));
        self.still_to_come.min(affordable).clamp(double, newest.capacity.saturating_mul(MAX_GROWTH_FACTOR))
    }
}
