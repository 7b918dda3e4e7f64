//! Chooses the size of a filter's next Bloom filter [layer](crate::ring#terms), and the layers to
//! evict for it.
//!
//! A layer's *shape* is its size and the number of keys that it can take. To *cut* a layer is to
//! make it smaller than wanted.
//!
//! Each period of time gets a first layer, and grows by further layers if that fills up. The wanted
//! size is a guess at the keys to come, and live (unexpired) keys are worth more than empty bits.
//! So a new layer is cut down to the free memory, and leaves some of that, the *headroom*, to later
//! periods. Evictions begin only when less than a sixteenth of the memory is free. A live key in an
//! evicted layer is *lost*.
//!
//! But a period whose first layer was cut needs further layers. Those take more bits for each key,
//! and leave even less memory to the next period. So if keys come in a steady stream, a period's
//! first layer may take all free memory but the headroom. If evictions are losing live keys anyway,
//! that layer is not cut at all and evicts others, or the losses would never end.

use crate::ring::growth::{
    Demand, FullPeriod, LARGEST_LAYER_DIVISOR, MAX_GROWTH_FACTOR, first_shape, flood_bytes, with_margin,
};
use crate::ring::shape::{BLOCK_BYTES, Shape, Sizing};
use crate::ring::{BYTES_BESIDE_BLOCKS, Layer, Ring, Window};

/// The divisor for the safety margin of a period's first layer. If the recent periods had more keys
/// than the filter was built for, the layer is sized for their key count plus 1/16.
const UNEXPECTED_MARGIN_DIVISOR: u64 = 16;
/// The divisor for the headroom, which a new layer normally leaves free: 1/32 of the memory limit.
/// The headroom is also the smallest size to which a period's further layers are cut, because many
/// small layers would slow every lookup.
const HEADROOM_DIVISOR: u64 = 32;
/// The smallest size, in bytes, to which a period's first layer is cut. If even that does not fit,
/// older layers are evicted. The size is tiny, because a period may bring only a few keys, which
/// would not be worth an eviction.
const MIN_FIRST_LAYER_BYTES: u64 = 1024;
/// The divisor for the part of its layers' bytes that a filter evicts if the system has no memory
/// left. With less, tiny layers would pile up and slow each lookup.
const SHORTAGE_DIVISOR: u64 = 8;

/// Returns how many layers of `ring`, counted from the newest, stay if the system has no memory
/// left.
pub(crate) fn layers_kept_in_shortage(ring: &[Layer]) -> usize {
    let bytes_of = |layers: &[Layer]| layers.iter().map(Layer::bytes).sum::<u64>();
    let enough = bytes_of(ring) / SHORTAGE_DIVISOR;
    (0..ring.len()).rev().find(|&kept| bytes_of(&ring[kept..]) >= enough).unwrap_or(0)
}

/// How many keys a filter has lost, by evicting them before they expired, and when it last did.
#[derive(Clone, Copy, Default)]
pub(crate) struct Losses {
    /// The number of keys that were lost so far.
    pub(crate) keys: u64,
    /// The times of the first and the last loss in the latest series of losses. A series ends when
    /// a whole window passes without a loss.
    run_ms: Option<(u64, u64)>,
}

/// For how long a filter has been losing keys to evictions.
#[derive(Clone, Copy, PartialEq)]
enum Trend {
    /// No key was lost within the last window.
    NoLoss,
    /// The losses span less than one period, so a single burst may have caused them.
    Recent,
    /// The losses have gone on for a period or more.
    Lasting,
}

impl Losses {
    /// Returns the losses of a restored filter whose count of lost keys is `keys`. The filter does
    /// not count as currently losing keys, because old losses do not show that its new memory limit
    /// is too low.
    pub(crate) fn restored(keys: u64) -> Self {
        Self { keys, run_ms: None }
    }

    /// Returns these losses plus `keys` more keys that are lost now.
    pub(crate) fn plus(self, keys: u64, window: Window) -> Self {
        if keys == 0 {
            return self;
        }
        let first_ms = self.current_run_ms(window).map_or(window.now_ms, |(first_ms, _)| first_ms);
        Self { keys: self.keys.saturating_add(keys), run_ms: Some((first_ms, window.now_ms)) }
    }

    fn current_run_ms(self, window: Window) -> Option<(u64, u64)> {
        self.run_ms.filter(|&(_, last_ms)| window.is_live(last_ms))
    }

    fn trend(self, window: Window) -> Trend {
        match self.current_run_ms(window) {
            None => Trend::NoLoss,
            Some((first_ms, last_ms)) if last_ms.saturating_sub(first_ms) < window.period_ms => Trend::Recent,
            Some(_) => Trend::Lasting,
        }
    }
}

/// The layer to add next, and how many of the existing layers to keep.
pub(crate) struct Plan {
    /// The start time of the new layer's period.
    pub(crate) start_ms: u64,
    pub(crate) shape: Shape,
    /// The number of existing layers to keep, counted from the newest. The others are dropped.
    pub(crate) kept_layers: usize,
}

/// The kind of a new layer, which decides how much of the free memory it may take, and whether it
/// may evict other layers.
enum Priority {
    /// A layer of a filter that is losing keys already. It evicts older layers until it fits at its
    /// full size, because smaller layers would go on losing keys.
    EndsLosses,
    /// A period's first layer, when the earlier periods have brought a steady stream of keys. It
    /// may take all free memory but the headroom.
    Steady,
    /// A period's first layer, when the period may bring only a few keys. It takes at most half of
    /// the free memory.
    Doubtful,
    /// A layer that is added because the earlier layers of its period are full. It may take all
    /// free memory but the headroom.
    Growing,
}

/// The rules that size the layers of one filter, from its expected keys and its memory limit.
pub(crate) struct FilterGrowth {
    sizing: Sizing,
    /// The minimum number of keys for which a period's first layer is planned: the keys that the
    /// user expects within one period, plus a margin.
    min_capacity: u64,
    /// The number of periods for which a layer stays live.
    periods: u32,
    /// The maximum number of bytes that all layers together may take.
    limit: u64,
    /// What counts as the limit where a flood makes layers grow fast. It is lower than `limit` if
    /// the user has set none.
    flood_limit: u64,
}

impl FilterGrowth {
    /// Creates the sizing rules for a filter with the false-positive rate `rate`. A layer lives for
    /// `periods` periods, and the user expects `expected_keys` within any `periods - 1` of them.
    /// The memory is unlimited until [`set_limits`](Self::set_limits) sets a limit.
    pub(crate) fn new(expected_keys: u64, rate: f64, periods: u32) -> Self {
        let min_capacity = with_margin(expected_keys.div_ceil(u64::from(periods) - 1));
        Self {
            sizing: Sizing::new(rate, periods, u64::MAX),
            min_capacity,
            periods,
            limit: u64::MAX,
            flood_limit: u64::MAX,
        }
    }

    /// Returns the bytes of a layer that holds the expected keys of one period.
    pub(crate) fn expected_layer_bytes(&self) -> u64 {
        Layer::bytes_for(self.sizing.shape(self.min_capacity, 0))
    }

    /// Sets the maximum number of bytes for all layers together, and derives the maximum size of
    /// one layer from it.
    pub(crate) fn set_limits(&mut self, bytes: u64, flood_limit: u64) {
        self.limit = bytes;
        self.flood_limit = flood_limit;
        let expected_blocks = self.sizing.blocks_for(self.min_capacity, 0);
        self.sizing.max_blocks = expected_blocks.max(bytes / LARGEST_LAYER_DIVISOR / BLOCK_BYTES);
    }

    pub(crate) fn limit(&self) -> u64 {
        self.limit
    }

    /// Plans the next layer of a ring whose newest layer is full, or whose current period has no
    /// layer yet. The plan always drops the expired layers.
    pub(crate) fn next_layer(&self, ring: &Ring, losses: Losses, window: Window) -> Plan {
        let demand = Demand::of(ring, window);
        let trend = losses.trend(window);
        let (start_ms, (wanted, priority)) = match FullPeriod::of(ring, window) {
            None => (window.now_ms, self.first_layer(demand, trend)),
            Some(period) => (period.start_ms, self.further_layer(&period, demand, trend, ring.bytes())),
        };
        let (shape, kept_layers) = self.fit(wanted, &priority, ring.live(window));
        Plan { start_ms, shape, kept_layers }
    }

    /// Returns the wanted shape of a period's first layer, and its priority, which says how much
    /// memory it may take. Both follow from `demand`, the key counts of the earlier periods, and
    /// from `trend`, which says for how long the filter has been losing keys.
    fn first_layer(&self, demand: Demand, trend: Trend) -> (Shape, Priority) {
        // The smaller count of the last two periods ignores a burst, for which the layer would be
        // mostly empty bits.
        let mut wanted = self.first_shape(self.min_capacity, demand.lasting(2));
        // A burst can also span two periods, so a steady stream must show in three. But evictions
        // may have left fewer than three periods.
        let steady_keys = demand.lasting(match trend {
            Trend::NoLoss => 3,
            Trend::Recent => 2,
            Trend::Lasting => 1,
        });
        if steady_keys > wanted.capacity {
            wanted = self.first_shape(wanted.capacity, steady_keys);
        }
        let priority = if steady_keys < wanted.capacity / 2 {
            Priority::Doubtful
        } else if trend == Trend::NoLoss {
            Priority::Steady
        } else {
            Priority::EndsLosses
        };
        (wanted, priority)
    }

    /// Returns the shape of a period's first layer for `needed` keys plus a margin, or for
    /// `min_capacity` keys if those are enough.
    fn first_shape(&self, min_capacity: u64, needed: u64) -> Shape {
        let capacity = if needed > min_capacity {
            needed.saturating_add(needed / UNEXPECTED_MARGIN_DIVISOR)
        } else {
            min_capacity
        };
        let period_bytes = self.limit / (u64::from(self.periods) + 1);
        first_shape(&self.sizing, capacity, with_margin(needed).max(min_capacity), period_bytes)
    }

    /// Returns the wanted shape of the next layer of a period whose layers are full, and its
    /// priority, which says how much memory it may take. `used` is the bytes that the filter's
    /// layers take now.
    fn further_layer(
        &self,
        period: &FullPeriod,
        demand: Demand,
        trend: Trend,
        used: u64,
    ) -> (Shape, Priority) {
        let newest = period.shapes[0];
        let capacity = if newest.growth == 0 {
            // A few keys too many need only a small layer. It gets 50 % extra, in case keys come
            // faster later.
            let wanted = period.still_to_come.saturating_add(period.still_to_come / 2);
            let rest_of_busiest = with_margin(demand.busiest).saturating_sub(newest.capacity);
            wanted.clamp(
                newest.capacity / MAX_GROWTH_FACTOR,
                rest_of_busiest.max(newest.capacity.saturating_mul(2)),
            )
        } else {
            period.next_capacity(&self.sizing, flood_bytes(self.flood_limit, used))
        };
        let priority = if trend == Trend::Lasting { Priority::EndsLosses } else { Priority::Growing };
        (self.sizing.shape_after(&period.shapes, capacity), priority)
    }

    /// Fits a new layer of the `wanted` shape into the memory limit, by cutting it or by evicting
    /// the oldest `live` layers. Returns the resulting shape, and how many of the `live` layers
    /// stay.
    fn fit(&self, wanted: Shape, priority: &Priority, live: &[Layer]) -> (Shape, usize) {
        let headroom = self.limit / HEADROOM_DIVISOR;
        let wanted_bytes = Layer::bytes_for(wanted);
        let evicts_for = wanted_bytes.min(match priority {
            Priority::EndsLosses => wanted_bytes,
            Priority::Steady | Priority::Doubtful => MIN_FIRST_LAYER_BYTES,
            Priority::Growing => headroom,
        });
        let leaves_free = match priority {
            Priority::EndsLosses => 0,
            Priority::Steady | Priority::Growing => headroom,
            Priority::Doubtful => self.limit / 2,
        };
        let available_beside = |kept: &[Layer]| {
            let free = self.limit.saturating_sub(kept.iter().map(Layer::bytes).sum());
            free - leaves_free.min(free / 2)
        };
        let mut kept = live;
        while available_beside(kept) < evicts_for && !kept.is_empty() {
            kept = &kept[..kept.len() - 1];
        }
        (wanted.cut_to(available_beside(kept).saturating_sub(BYTES_BESIDE_BLOCKS)), kept.len())
    }
}
