//! Calculates how much memory a principal's filter will take.
//!
//! The filter consists of layers, and the window has [`Config::layers`] periods.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use crate::config::Config;
use crate::ring::shape::{Sizing, rate_of_load};

/// The calculated size of one principal's filter. [`Config::size_of_filter`] returns it.
///
/// A principal needs no filter for its first 64 keys, so this size applies only beyond that.
/// [`Stats`](crate::Stats) say what an engine really uses.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct FilterSize {
    /// The capacity of one layer, in keys. It is at least the `keys` that were passed to
    /// `size_of_filter`, divided by `Config::layers`.
    pub layer_pids: u64,
    /// The size of one layer in bits.
    pub layer_bits: u64,
    /// The size of one layer in bytes.
    pub layer_bytes: u64,
    /// The number of layers held at once: [`Config::layers`] live ones, and one expired layer. The
    /// expired layer detects keys that return just after they were forgotten
    /// ([`Stats::ghost_hits`](crate::Stats::ghost_hits)).
    pub layers: u64,
    /// The size of the whole filter in bytes: `layers` times `layer_bytes`.
    pub bytes: u64,
    /// The fraction of never-seen keys that are answered Known when all live layers are full. It is
    /// at most the configured rate. For up to 100,000 new keys an hour it is far lower, because
    /// small layers get extra bits.
    pub false_positive_rate: f64,
}

impl Config {
    /// Returns the size of a filter that remembers `keys` keys at once, for a principal with a
    /// quota.
    ///
    /// The keys are expected to come evenly over a window. As its memory limit, an engine for one
    /// principal needs these bytes and 1 MiB more. While memory is plentiful, the engine rounds its
    /// layers up, and can take three times as much.
    ///
    /// src/ring/shape.rs has the formula. docs/library-measurements.md has the bytes for each key.
    ///
    /// # Examples
    /// ```
    /// let config = tollgate::Config::builder().build()?;
    /// assert!(config.size_of_filter(1_000).bytes < 16_384);
    /// # Ok::<(), tollgate::ConfigError>(())
    /// ```
    #[must_use]
    pub fn size_of_filter(&self, keys: u64) -> FilterSize {
        let layers = self.layers();
        let sizing = Sizing::new(self.false_positive_rate(), layers, u64::MAX).under_quota();
        let shape = sizing.shape(keys.div_ceil(u64::from(layers)), 0);
        let passes = 1.0 - rate_of_load(shape.capacity as f64 / shape.blocks as f64);
        let held = u64::from(layers) + 1;
        FilterSize {
            layer_pids: shape.capacity,
            layer_bits: shape.bytes().saturating_mul(8),
            layer_bytes: shape.bytes(),
            layers: held,
            bytes: shape.bytes().saturating_mul(held),
            false_positive_rate: 1.0 - passes.powi(layers as i32),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thousand_keys_an_hour() {
        let config = Config::builder().seed(1).build().unwrap();
        let size = config.size_of_filter(1000);
        assert!((250..275).contains(&size.layer_pids), "{size:?}");
        assert_eq!((size.layers, size.layer_bits), (5, size.layer_bytes * 8));
        assert_eq!(size.bytes, 5 * size.layer_bytes);
        assert!(size.layer_bytes as f64 <= 11.0 * size.layer_pids as f64, "{size:?}");
        assert!(size.false_positive_rate > 2e-7 && size.false_positive_rate < 3e-7, "{size:?}");
    }

    #[test]
    fn the_ends_are_legal() {
        let config = Config::builder().seed(1).layers(64).false_positive_rate(1e-6).build().unwrap();
        assert!(config.size_of_filter(0).layer_pids >= 1);
        assert_eq!(config.size_of_filter(u64::MAX).bytes, u64::MAX);
    }
}
