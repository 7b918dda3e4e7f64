//! Calculates how large a Bloom filter [layer](super#terms) must be for a number of keys and a
//! false-positive rate. The result is the layer's *shape*: its size in blocks, and its *capacity*,
//! the number of keys that it can take.
//!
//! A layer is an array of 512-bit blocks. A key has one bit in each of the eight 64-bit words of
//! its block. With `j` keys in a block, a new one finds its eight bits set with probability
//! `(1 - (63/64)^j)^8`. `j` varies from block to block as a Poisson number around the *load* `m`,
//! the mean number of keys in a block. So the false-positive rate of a layer is
//!
//! ```text
//! rate(m) = sum over j of  e^-m m^j / j!  (1 - (63/64)^j)^8
//! ```
//!
//! That is higher than the textbook formula says for filters without blocks. The sum is from Putze,
//! Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom Filters" (2007), section 3.
//!
//! The configured rate P is for the whole filter, which has the layers of L periods of time. Each
//! period gets `p = 1 - (1-P)^(1/L)`, and gives each of its layers a *share* of that. A period
//! starts with one layer, and adds another whenever a layer is full. A layer's *growth step* is its
//! number within its period. Step 0 gets a share of three quarters, and each later step i gets
//! `1 / 4i(i+1)`. The sum of these shares is less than one, so L periods stay within P as they
//! grow.
//!
//! A smaller share takes more bits for each key. The shares fall slowly, because the last layer is
//! the largest, so extra bits cost the most there. For the same reason, a very large layer gets the
//! larger share of step 1, if the layers before it have left that much unused.
//!
//! If a principal has a quota, its layers also get *spare blocks*: more blocks than their rate
//! requires, for the same number of keys.

/// The size of a block in bytes: 512 bits, which is one cache line.
pub(crate) const BLOCK_BYTES: u64 = 64;
const WORDS: i32 = 8;
const WORD_BITS: f64 = 64.0;
/// The maximum load, in keys per block, for which a rate is computed. A fuller block calls nearly
/// every key known anyway. The computation takes longer for a higher load, and a snapshot may state
/// any load, so this cap bounds its time.
const MAX_LOAD: f64 = 512.0;
/// The fraction of a period's false-positive rate that its first layer gets.
const FIRST_SHARE: f64 = 0.75;
/// The number of spare blocks that a layer gets for each block that it needs, if its principal has
/// a quota. Spare blocks lower the load, and make false positives thousands of times rarer.
///
/// That matters under a quota, because each false positive is a new key that passes without being
/// charged. And a client can try millions of keys in an hour, because a refused key costs it
/// nothing.
const SPARE_FACTOR: u64 = 3;
/// The maximum number of spare blocks (64 KiB) that a layer gets to make false positives rarer
/// under a quota. The cap affects only large layers, and so mainly large quotas. Those admit so
/// many keys that the false positives hardly add to them.
const MAX_SPARE: u64 = 1024;
/// The divisor that caps a layer's spare blocks at an eighth of the maximum size of a layer
/// ([`Sizing::max_blocks`]).
const SPARE_DIVISOR: u64 = 8;
/// The number of growth steps for which a load is computed in advance. That covers a millionfold
/// growth by doubling. Later steps use the load of the last one.
const GROWTH_STEPS: usize = 21;
/// The divisor for the size from which a layer is *very large*: a quarter of the maximum size of a
/// layer. Such a layer is made no larger than necessary, because older layers may have to be
/// evicted to make room for it.
pub(crate) const VERY_LARGE_DIVISOR: u64 = 4;

/// Returns the false-positive rate of a layer whose blocks hold `load` keys on average. `load` must
/// be above 0.
pub(crate) fn rate_of_load(load: f64) -> f64 {
    rate_and_slope(load.min(MAX_LOAD)).0
}

/// Returns the false-positive rate at `load`, and the slope of that curve on logarithmic axes:
/// `d ln(rate) / d ln(load)`.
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

/// Returns the largest load whose false-positive rate is at most `rate`. This is the inverse of
/// [`rate_of_load`].
///
/// On logarithmic axes the curve is nearly straight, so Newton's method takes about five steps.
fn load_of_rate(rate: f64) -> f64 {
    const MAX_STEPS: u32 = 20;
    let mut load = 10.0;
    for _ in 0..MAX_STEPS {
        let (reached, slope) = rate_and_slope(load);
        let factor = (rate / reached).powf(slope.recip());
        load *= factor;
        // The error that is left is about the square of this step.
        if (factor - 1.0).abs() < 1e-8 {
            break;
        }
    }
    // Rounding must not leave the load's rate above `rate`.
    load * (1.0 - 1e-13)
}

/// The capacity and the size of one layer, and its growth step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shape {
    /// The number of distinct keys at which the layer is full.
    pub(crate) capacity: u64,
    /// The layer's size, in blocks of 512 bits.
    pub(crate) blocks: u64,
    /// The layer's growth step: 0 for the first layer of a period, 1 for the second, and so on.
    pub(crate) growth: u32,
}

impl Shape {
    pub(crate) fn bytes(self) -> u64 {
        self.blocks.saturating_mul(BLOCK_BYTES)
    }

    /// Returns this shape, shrunk to at most `bytes` but at least one block. The capacity shrinks
    /// in proportion, so the false-positive rate stays the same.
    pub(crate) fn cut_to(self, bytes: u64) -> Self {
        let blocks = (bytes / BLOCK_BYTES).clamp(1, self.blocks);
        let capacity = u128::from(self.capacity) * u128::from(blocks) / u128::from(self.blocks);
        Self { capacity: (capacity as u64).max(1), blocks, ..self }
    }
}

/// Calculates the [`Shape`] that a layer needs to hold a given number of keys within its share of
/// the false-positive rate.
#[derive(Clone, Debug)]
pub(crate) struct Sizing {
    /// For each growth step, the maximum load (keys per block) that keeps a layer within its share
    /// of the false-positive rate.
    loads: [f64; GROWTH_STEPS],
    /// The maximum size of a layer in blocks, so that one layer cannot take all of the memory.
    pub(crate) max_blocks: u64,
    /// The maximum number of spare blocks that a layer gets beyond those that its false-positive
    /// rate requires. It is 0 unless the layer's principal has a quota.
    max_spare: u64,
    /// The false-positive rate that all layers of one period may have together.
    period_rate: f64,
}

impl Sizing {
    /// Creates the sizing for a filter with `layers` periods and the total false-positive rate
    /// `rate`. No layer exceeds `max_bytes`.
    pub(crate) fn new(rate: f64, layers: u32, max_bytes: u64) -> Self {
        let period = -((-rate).ln_1p() / f64::from(layers)).exp_m1();
        let loads = std::array::from_fn(|growth| match growth as f64 {
            // A model checker creates an engine for each schedule, so computing the loads would be
            // too slow.
            _ if cfg!(tollgate_loom) => 4.0,
            0.0 => load_of_rate(period * FIRST_SHARE),
            i => load_of_rate(period * ((1.0 - FIRST_SHARE) / (i * (i + 1.0)))),
        });
        Self { loads, max_blocks: (max_bytes / BLOCK_BYTES).max(1), max_spare: 0, period_rate: period }
    }

    /// Returns a copy of this sizing whose maximum layer size is raised to `blocks`, if it was
    /// lower.
    pub(crate) fn allowing(&self, blocks: u64) -> Self {
        Self { max_blocks: self.max_blocks.max(blocks), ..self.clone() }
    }

    /// Returns a copy of this sizing for a principal that has a quota. Its layers get spare blocks,
    /// which make false positives rarer.
    pub(crate) fn under_quota(&self) -> Self {
        Self { max_spare: MAX_SPARE.min(self.max_blocks / SPARE_DIVISOR), ..self.clone() }
    }

    /// Returns how many keys a layer of `bytes` bytes can hold at the growth step `growth`.
    pub(crate) fn capacity_of(&self, bytes: u64, growth: u32) -> u64 {
        ((bytes / BLOCK_BYTES) as f64 * self.load(growth)) as u64
    }

    /// Returns how many blocks a layer needs for `keys` keys at the growth step `growth`. The
    /// result may exceed the maximum size of a layer.
    pub(crate) fn blocks_for(&self, keys: u64, growth: u32) -> u64 {
        (keys.max(1) as f64 / self.load(growth)).ceil() as u64
    }

    /// Returns `shape` with twice the blocks for the same capacity. This is meant for a period's
    /// first layer while that is tiny, so that the extra blocks cost little.
    ///
    /// With half the load, the layer has almost no false positives. So its share of the period's
    /// rate stays unused, and very large layers of the period can use it later. Under a quota
    /// `shape` is returned unchanged, because its spare blocks have lowered its load already.
    pub(crate) fn with_share_unused(&self, shape: Shape) -> Shape {
        // The tests under a model checker need keys that collide.
        if self.max_spare > 0 || cfg!(tollgate_loom) {
            return shape;
        }
        Shape { blocks: 2 * shape.blocks, ..shape }
    }

    /// Returns `shape` with twice the blocks for the same capacity. This is meant for a period's
    /// first layer while its principal uses at most half of its quota.
    ///
    /// If a flood begins, such layers are full before the quota refuses a key, and their bits
    /// cannot be spread out afterwards. The extra blocks make their false positives over ten times
    /// rarer, so that together they pass fewer keys than one layer for the whole quota would.
    pub(crate) fn ready_for_flood(&self, shape: Shape) -> Shape {
        Shape { blocks: (2 * shape.blocks).min(self.max_blocks), ..shape }
    }

    /// Returns the shape of a period's next layer, for `capacity` keys. `full` has the shapes of
    /// the period's layers so far, the newest first.
    pub(crate) fn shape_after(&self, full: &[Shape], capacity: u64) -> Shape {
        let growth = full[0].growth.saturating_add(1);
        let shape = self.shape(capacity, growth);
        if shape.blocks >= self.max_blocks / VERY_LARGE_DIVISOR && self.has_share_of_step_one(full, growth) {
            return Shape { growth, ..self.shape(capacity, 1) };
        }
        shape
    }

    /// Whether a new layer at the growth step `growth` may use the larger share of step 1 instead
    /// of its own, and so take fewer blocks. It may if three rates together stay within the
    /// period's false-positive rate: the actual rates of the `full` layers before it, the share of
    /// step 1, and the shares of all later steps.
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

    /// Returns the shape of a layer for at least `capacity` keys at the growth step `growth`. If
    /// that would exceed the maximum size, it returns a shape of the maximum size, for fewer keys.
    pub(crate) fn shape(&self, capacity: u64, growth: u32) -> Shape {
        let blocks = self.blocks_for(capacity, growth).clamp(1, self.max_blocks);
        // The keys that these whole blocks hold, but at least one, even if the load is below one
        // key per block.
        let holds = ((blocks as f64 * self.load(growth)) as u64).max(1);
        let spare = blocks.saturating_mul(SPARE_FACTOR).min(self.max_spare).min(self.max_blocks - blocks);
        Shape { capacity: holds, blocks: blocks + spare, growth }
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
            let sizing = Sizing::new(rate, 4, 1 << 20);
            let plain = sizing.shape(128, 0);
            for first in [plain, sizing.with_share_unused(plain)] {
                for times in [1, 2, 8] {
                    let mut full = vec![first];
                    for _ in 1..GROWTH_STEPS {
                        full.insert(0, sizing.shape_after(&full, times * full[0].capacity));
                    }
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
    fn no_capacity_is_zero() {
        let shape = sizing(0.001, 4).shape(0, 0);
        assert!(shape.capacity >= 1 && shape.blocks == 1);
        let strict = sizing(1e-6, 64).shape(1, 20);
        assert!(strict.capacity >= 1);
    }
}
