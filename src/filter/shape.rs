//! Calculates how large a layer must be for a number of keys and a false-positive rate.
//!
//! A layer is a row of 512-bit blocks. A key has one bit in each of the eight 64-bit words of its
//! block. With `j` keys in a block, a new one finds its eight bits set with probability `(1 -
//! (63/64)^j)^8`. `j` varies from block to block as a Poisson number around the mean load `m`. So
//! the rate of a layer is
//!
//! ```text
//! rate(m) = sum over j of  e^-m m^j / j!  (1 - (63/64)^j)^8
//! ```
//!
//! That is higher than the textbook formula says for filters without blocks. The sum is from Putze,
//! Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom Filters" (2007), section 3.
//!
//! The rate P is for the whole filter. A layer period gets `p = 1 - (1-P)^(1/L)` of it. The first
//! layer of a period gets three quarters of that, and the i-th layer by which the period grows `1 /
//! 4i(i+1)`. The sum of these shares is less than one. So L periods stay within P, however often a
//! period grows. The shares fall slowly, because the last layer is the largest and its bits cost
//! the most. A very large layer gets the share of step 1, if those before it have left that unused.

/// 512 bits.
pub(crate) const BLOCK_BYTES: u64 = 64;
const WORDS: i32 = 8;
const WORD_BITS: f64 = 64.0;
/// A fuller block calls nearly every key known. A restored shape may have any load.
const MOST_LOAD: f64 = 512.0;
/// The first layer's share of its period's rate.
const FIRST_SHARE: f64 = 0.75;
/// Spare blocks for each block that the rate needs, under a quota. They make false positives
/// thousands of times rarer. That matters under a quota: a refused key costs its sender nothing, so
/// millions may come in an hour, and each false positive passes uncharged.
const SPARE_TIMES: u64 = 3;
/// The most spare blocks of a layer: 64 KiB. A large quota needs no more, because it admits far
/// more keys than its filter lets through by mistake.
const MOST_SPARE: u64 = 1024;
/// A principal may start with this part of the largest layer.
const START_PART: f64 = 1.0 / 8.0;
/// Growth steps for which a load is computed. Later ones, beyond a millionfold, use the last one.
const GROWTH_STEPS: usize = 21;
/// A flood that ends at once leaves a layer that is at most so many times the one before.
const MOST_GROWTH: u64 = 8;
/// A layer is *very large* from this part of the largest one. Its size decides what is evicted.
const VERY_LARGE_DIVISOR: u64 = 4;

/// If more keys keep coming than were expected, a period gets a margin of a sixteenth.
const UNEXPECTED_MARGIN_DIVISOR: u64 = 16;

/// Keys never come quite evenly.
fn with_margin(keys: u64) -> u64 {
    keys.saturating_add(keys / 32)
}

/// The rate of a layer whose blocks hold `load` keys on average, above 0.
pub(crate) fn rate_of_load(load: f64) -> f64 {
    rate_and_slope(load.min(MOST_LOAD)).0
}

/// The slope is that of the rate's logarithm over the load's.
fn rate_and_slope(load: f64) -> (f64, f64) {
    let last = (load + 10.0 * load.sqrt() + 25.0) as u32;
    let mut rate = 0.0;
    let mut weighted_by_keys = 0.0;
    let mut probability = (-load).exp();
    let mut missing = 1.0;
    for keys in (1..=last).map(f64::from) {
        probability *= load / keys;
        missing *= 1.0 - 1.0 / WORD_BITS;
        let term = probability * f64::powi(1.0 - missing, WORDS);
        rate += term;
        weighted_by_keys += keys * term;
    }
    (rate, weighted_by_keys / rate - load)
}

/// The largest mean load whose rate is at most `rate`: the inverse of [`rate_of_load`].
///
/// On logarithmic axes the curve is nearly straight, so Newton's method takes about five steps.
fn load_of_rate(rate: f64) -> f64 {
    const MOST_STEPS: u32 = 20;
    let mut load = 10.0;
    for _ in 0..MOST_STEPS {
        let (reached, slope) = rate_and_slope(load);
        let factor = (rate / reached).powf(slope.recip());
        load *= factor;
        // The error that is left is about the square of this step.
        if (factor - 1.0).abs() < 1e-8 {
            break;
        }
    }
    // Rounding must not leave it above the rate.
    load * (1.0 - 1e-13)
}

/// The size of one layer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shape {
    /// Distinct keys that it takes until it is full.
    pub(crate) capacity: u64,
    /// 512-bit blocks.
    pub(crate) blocks: u64,
    /// Its place in its layer period, from 0.
    pub(crate) growth: u32,
}

impl Shape {
    pub(crate) fn bytes(self) -> u64 {
        self.blocks.saturating_mul(BLOCK_BYTES)
    }

    /// A shape of at most `bytes`, with the same false-positive rate.
    pub(super) fn cut_to(self, bytes: u64) -> Self {
        let blocks = (bytes / BLOCK_BYTES).clamp(1, self.blocks);
        let capacity = u128::from(self.capacity) * u128::from(blocks) / u128::from(self.blocks);
        Self { capacity: (capacity as u64).max(1), blocks, ..self }
    }
}

/// Sizes layers for one engine.
#[derive(Clone, Debug)]
pub(crate) struct Sizing {
    /// Keys per block, by growth step.
    loads: [f64; GROWTH_STEPS],
    /// The largest layer, so that one layer cannot take all of the memory.
    most_blocks: u64,
    /// The most keys with which a principal starts, whatever its quota allows.
    most_at_start: u64,
    /// Blocks that a layer may get beyond those that its rate needs.
    most_spare: u64,
    /// The keys with which a period starts if there is no quota.
    least_without_quota: u64,
    /// The false-positive rate of one period.
    period_rate: f64,
    /// The largest first layer for keys that an earlier period has brought, if above `most_blocks`.
    most_proven_blocks: u64,
    /// The largest layer that may be more than twice the one before.
    most_flood_blocks: u64,
    /// The largest first layer for a burst that may not come again.
    most_burst_blocks: u64,
    /// Whether the host has said how many keys will come.
    is_expecting: bool,
}

/// The keys that the live periods have recorded.
#[derive(Clone, Copy, Default)]
pub(super) struct Demand {
    pub(super) busiest: u64,
    /// The newest first, and 0 if there is no such period.
    pub(super) by_period: [u64; 3],
    /// Whether there is a second period, and no part of it was evicted.
    pub(super) is_second_whole: bool,
}

impl Demand {
    /// What each of the newest `periods` has recorded at least.
    pub(super) fn lasting(self, periods: usize) -> u64 {
        self.by_period.into_iter().take(periods).min().unwrap_or(0)
    }
}

impl Sizing {
    /// Sizes the layers of a filter with `layers` periods and the false-positive rate `rate` in
    /// all. No layer exceeds `most_bytes`.
    pub(crate) fn new(rate: f64, layers: u32, most_bytes: u64) -> Self {
        let period = -((-rate).ln_1p() / f64::from(layers)).exp_m1();
        let loads = std::array::from_fn(|growth| match growth as f64 {
            // A model makes an engine for each schedule, and has no time to compute this.
            _ if cfg!(tollgate_loom) => 4.0,
            0.0 => load_of_rate(period * FIRST_SHARE),
            i => load_of_rate(period * ((1.0 - FIRST_SHARE) / (i * (i + 1.0)))),
        });
        let most_blocks = (most_bytes / BLOCK_BYTES).max(1);
        let most_at_start = ((most_blocks as f64 * START_PART * loads[0]) as u64).max(1);
        Self {
            loads,
            most_blocks,
            most_at_start,
            most_spare: 0,
            least_without_quota: 1,
            period_rate: period,
            most_proven_blocks: 0,
            most_flood_blocks: 0,
            most_burst_blocks: u64::MAX,
            is_expecting: false,
        }
    }

    /// Gives each period one layer for its part of `keys`, which come in `layers - 1` periods.
    pub(crate) fn expect(&mut self, keys: u64, layers: u32) {
        let part = keys.div_ceil(u64::from(layers) - 1);
        self.least_without_quota = with_margin(part);
        let blocks = (self.least_without_quota as f64 / self.loads[0]).ceil() as u64;
        self.most_blocks = self.most_blocks.max(blocks);
        self.is_expecting = true;
    }

    pub(crate) fn is_expecting(&self) -> bool {
        self.is_expecting
    }

    /// The keys that a period's first layer holds in so many bytes, at least 1.
    pub(crate) fn capacity_of(&self, bytes: u64) -> u64 {
        (((bytes / BLOCK_BYTES) as f64 * self.loads[0]) as u64).max(1)
    }

    /// The sizing for principals that have a quota.
    pub(crate) fn under_quota(&self) -> Self {
        let most_spare = MOST_SPARE.min((self.most_blocks as f64 * START_PART) as u64);
        Self { most_spare, ..self.clone() }
    }

    /// The sizing for an engine whose periods may each take `period_bytes`, and that can spend
    /// `flood_bytes` on keys that may never come.
    pub(crate) fn with_room(self, period_bytes: u64, flood_bytes: u64) -> Self {
        Self {
            most_proven_blocks: period_bytes / BLOCK_BYTES,
            most_flood_blocks: flood_bytes / BLOCK_BYTES,
            ..self
        }
    }

    /// The sizing for an engine that has `free_bytes` left.
    pub(crate) fn with_free(self, free_bytes: u64) -> Self {
        Self { most_burst_blocks: free_bytes / 2 / BLOCK_BYTES, ..self }
    }

    /// The keys for which a new period gets room. The lesser of two periods leaves out a burst,
    /// whose size would fill the memory with empty bits.
    pub(super) fn keys_to_plan_for(&self, least: u64, demand: Demand) -> u64 {
        if self.is_expecting {
            return demand.lasting(2);
        }
        // Without a size to start from, a period takes many layers to grow. So it gets room for
        // another burst while memory is plentiful.
        let lasting = demand.lasting(if demand.is_second_whole { 2 } else { 1 });
        let was_burst = lasting < demand.busiest / 2;
        if was_burst && self.first_shape(least, demand.busiest).blocks > self.most_burst_blocks {
            return lasting;
        }
        demand.busiest
    }

    /// The first layer of a period that will probably have `needed` keys.
    pub(crate) fn first_shape(&self, least: u64, needed: u64) -> Shape {
        let capacity = if self.is_expecting && needed > least {
            needed.saturating_add(needed / UNEXPECTED_MARGIN_DIVISOR)
        } else {
            Self::grid_capacity(least, needed)
        };
        let shape = self.shape(capacity, 0);
        if shape.blocks < self.most_blocks {
            return shape;
        }
        // One layer that just fits takes less memory than several, whose shares are smaller.
        let proven = Self { most_blocks: self.most_blocks.max(self.most_proven_blocks), ..self.clone() };
        proven.shape(with_margin(needed).max(least), 0)
    }

    /// Doubles the blocks of a tiny first layer, so that it leaves its share to very large ones.
    /// Under a quota its spare blocks do that already.
    pub(crate) fn with_share_unused(&self, shape: Shape) -> Shape {
        // A model needs keys that collide.
        if self.most_spare > 0 || cfg!(tollgate_loom) {
            return shape;
        }
        Shape { blocks: 2 * shape.blocks, ..shape }
    }

    /// The layer that follows the `full` ones of its period, which are listed newest first. At the
    /// pace so far, the period has `still_to_come` more keys. No live one has over `busiest`.
    pub(crate) fn further_shape(&self, full: &[Shape], still_to_come: u64, busiest: u64) -> Shape {
        let newest = full[0];
        let growth = newest.growth.saturating_add(1);
        let wanted = with_margin(still_to_come);
        let very_large_blocks = self.most_blocks / VERY_LARGE_DIVISOR;
        let mut capacity = newest.capacity.saturating_mul(2);
        if self.is_expecting && growth == 1 {
            // A few keys too many need only a small layer. It gets 50 % extra, in case the pace
            // rises.
            let most = capacity.max(with_margin(busiest).saturating_sub(newest.capacity));
            capacity = wanted.saturating_add(wanted / 2).clamp(newest.capacity / MOST_GROWTH, most);
        } else if newest.blocks >= self.most_blocks / 2 {
            // Twice as much again would be a large part of the memory.
            capacity = wanted.clamp(newest.capacity / VERY_LARGE_DIVISOR, capacity);
        } else if growth > 1 {
            // A flood that has filled two layers early will go on, and layers slow each search.
            let affordable = (self.most_flood_blocks as f64 * self.load(growth)) as u64;
            capacity = wanted.min(affordable).clamp(capacity, newest.capacity.saturating_mul(MOST_GROWTH));
        }
        let shape = self.shape(capacity, growth);
        if shape.blocks >= very_large_blocks && self.has_share_of_step_one(full, growth) {
            return Shape { growth, ..self.shape(capacity, 1) };
        }
        shape
    }

    /// Whether the `full` layers leave that share, and also those of all steps after `growth`.
    fn has_share_of_step_one(&self, full: &[Shape], growth: u32) -> bool {
        let load_of = |shape: &Shape| shape.capacity as f64 / shape.blocks as f64;
        let used: f64 = full.iter().map(|shape| rate_of_load(load_of(shape))).sum();
        let step_one = (1.0 - FIRST_SHARE) / 2.0;
        let later_steps = (1.0 - FIRST_SHARE) / (f64::from(growth) + 1.0);
        used / self.period_rate + step_one + later_steps <= 1.0
    }

    fn load(&self, growth: u32) -> f64 {
        self.loads[(growth as usize).min(GROWTH_STEPS - 1)]
    }

    /// A layer for at least `capacity` keys, or the largest one allowed.
    pub(crate) fn shape(&self, capacity: u64, growth: u32) -> Shape {
        let load = self.load(growth);
        let blocks = ((capacity.max(1) as f64 / load).ceil() as u64).clamp(1, self.most_blocks);
        // What the whole blocks hold. With a load below one key per block, still one.
        let holds = ((blocks as f64 * load) as u64).max(1);
        let spare = blocks.saturating_mul(SPARE_TIMES).min(self.most_spare).min(self.most_blocks - blocks);
        Shape { capacity: holds, blocks: blocks + spare, growth }
    }

    /// The first capacity of a principal under `rate_per_hour`: the keys of one layer period, at
    /// least 1, and at most an eighth of the largest layer. A quota may be far above what is used
    /// ("a billion: no limit"). What it would take must not push out what others have recorded. A
    /// principal that does use it grows.
    pub(crate) fn start_capacity(&self, rate_per_hour: Option<f64>, window_ms: u64, layers: u32) -> u64 {
        let hours = window_ms as f64 / 3_600_000.0;
        rate_per_hour.map_or(self.least_without_quota, |rate| {
            ((rate * hours / f64::from(layers)).ceil() as u64).clamp(1, self.most_at_start)
        })
    }

    /// The first capacity of a new period: `start`, doubled until it holds `needed`. With these
    /// steps at most L + log2(peak/start) + 1 layers are live.
    pub(crate) fn grid_capacity(start: u64, needed: u64) -> u64 {
        start.saturating_mul(needed.div_ceil(start).checked_next_power_of_two().unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizing(rate: f64, layers: u32) -> Sizing {
        Sizing::new(rate, layers, u64::MAX)
    }

    #[test]
    fn all_layers_together_stay_within_the_rate() {
        for rate in [0.5, 0.05, 0.01, 0.001, 0.0001, 1e-6] {
            for layers in [3, 4, 8, 16, 64] {
                let sizing = sizing(rate, layers);
                for first in [1u64, 25, 250, 250_000] {
                    let mut passes = 1.0;
                    for _ in 0..layers {
                        for growth in 0..12 {
                            let shape = sizing.shape(first << growth, growth);
                            passes *= 1.0 - rate_of_load(shape.capacity as f64 / shape.blocks as f64);
                        }
                    }
                    assert!(1.0 - passes <= rate * (1.0 + 1e-9), "P {rate}, L {layers}: {}", 1.0 - passes);
                }
            }
        }
    }

    #[test]
    fn a_period_stays_within_its_rate_when_large_layers_take_unused_shares() {
        for rate in [0.5, 0.001, 1e-6] {
            let sizing = Sizing::new(rate, 4, 1 << 20).with_room(0, 1 << 20);
            let plain = sizing.first_shape(1, 128);
            for first in [plain, sizing.with_share_unused(plain)] {
                for still_to_come in [0, 50_000, u64::MAX] {
                    let mut full = vec![first];
                    (1..GROWTH_STEPS)
                        .for_each(|_| full.insert(0, sizing.further_shape(&full, still_to_come, 0)));
                    let rates =
                        full.iter().map(|shape| rate_of_load(shape.capacity as f64 / shape.blocks as f64));
                    assert!(rates.sum::<f64>() <= sizing.period_rate, "P {rate}: {full:?}");
                }
            }
        }
    }

    #[test]
    fn ten_million_keys_get_at_least_the_textbook_size() {
        // The textbook says 143,775,876 bits for one layer at 0.001.
        let load = load_of_rate(0.001);
        assert!((1e7 / load).ceil() * 512.0 >= 143_775_876.0);
    }

    #[test]
    fn a_layer_sized_for_a_rate_has_that_rate() {
        // From above the largest share of any layer to below the smallest.
        for rate in (0..2_600).map(|step| 0.2 * 0.99_f64.powi(step)) {
            let load = load_of_rate(rate);
            assert!(rate_of_load(load) <= rate);
            assert!(rate_of_load(load * (1.0 + 1e-11)) > rate);
        }
    }

    #[test]
    fn bytes_per_key_meet_the_target() {
        // At most 2.8 bytes per key and layer at P = 0.001 and L = 4.
        let shape = sizing(0.001, 4).shape(250_000, 0);
        let bytes = shape.bytes() as f64 / shape.capacity as f64;
        assert!(bytes <= 2.8, "{bytes}");
    }

    #[test]
    fn start_capacity_multiplies_by_the_window() {
        let start = |rate, window_ms| sizing(0.001, 4).start_capacity(rate, window_ms, 4);
        assert_eq!(start(Some(1000.0), 3_600_000), 250);
        assert_eq!(start(Some(100.0), 3_600_000), 25);
        assert_eq!(start(Some(1000.0), 7_200_000), 500);
        assert_eq!(start(Some(1.0), 3_600_000), 1);
        assert_eq!(start(Some(0.5), 3_600_000), 1);
        assert_eq!(start(None, 3_600_000), 1);
    }

    #[test]
    fn no_quota_starts_with_more_than_an_eighth_of_the_largest_layer() {
        let sizing = Sizing::new(0.001, 4, 8 << 20);
        for rate in [1e9, 1e300, f64::MAX] {
            let start = sizing.start_capacity(Some(rate), 3_600_000, 4);
            assert!(sizing.shape(start, 0).bytes() <= 1 << 20);
            assert!(start > 390_000, "{start}");
        }
    }

    #[test]
    fn no_capacity_is_zero() {
        let shape = sizing(0.001, 4).shape(0, 0);
        assert!(shape.capacity >= 1 && shape.blocks == 1);
        let strict = sizing(1e-6, 64).shape(1, 20);
        assert!(strict.capacity >= 1);
    }

    #[test]
    fn grid_doubles_until_it_fits() {
        assert_eq!(Sizing::grid_capacity(25, 25), 25);
        assert_eq!(Sizing::grid_capacity(25, 26), 50);
        assert_eq!(Sizing::grid_capacity(25, 10_000), 12_800);
        assert_eq!(Sizing::grid_capacity(u64::MAX, 5), u64::MAX);
        assert_eq!(Sizing::grid_capacity(3, u64::MAX), u64::MAX);
    }
}
