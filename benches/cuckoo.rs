//! A peer of the filter: cuckoo-clock, a cuckoo filter with a lock for each bucket.
//!
//! Each key has a counter, which a scan of the whole filter lowers in each period. Unlike Tollgate,
//! the filter cannot grow, and may call a key new in two threads.

use cuckoo_clock::CuckooFilter;
use cuckoo_clock::config::{CuckooConfiguration, TtlConfig};
use foldhash::fast::FixedState;

pub struct Cuckoo(CuckooFilter<FixedState>);

impl Cuckoo {
    /// Returns a filter with small buckets, which are searched fastest.
    pub fn fastest(keys: u64) -> Self {
        Self::new(keys, 4, 13)
    }

    /// Returns a filter with large buckets, so that their locks and pointers take little memory.
    pub fn smallest(keys: u64) -> Self {
        Self::new(keys, 64, 17)
    }

    /// A lookup compares two buckets of fingerprints. The callers choose them just long enough for
    /// [`RATE`](crate::rings::RATE).
    fn new(keys: u64, bucket_size: usize, fingerprint_bits: usize) -> Self {
        let four_periods = TtlConfig { ttl: 4.try_into().unwrap(), ttl_bits: 3.try_into().unwrap() };
        let config = CuckooConfiguration::builder(keys as usize)
            .bucket_size(bucket_size.try_into().unwrap())
            .fingerprint_bits(fingerprint_bits.try_into().unwrap())
            .with_ttl(four_periods);
        Self(CuckooFilter::new(config.build().unwrap(), FixedState::with_seed(42)))
    }

    pub fn bits(&self) -> usize {
        8 * self.0.get_memory_usage()
    }

    pub fn end_period(&self) {
        self.0.scan_and_update_ttl();
    }

    #[inline]
    pub fn contains(&self, key: u64) -> bool {
        self.0.contains(&key)
    }

    /// Returns whether the key was new.
    #[inline]
    pub fn insert(&self, key: u64) -> bool {
        // `insert_if_not_present` does not say whether it has inserted.
        let is_new = !self.0.contains(&key);
        if is_new {
            assert!(self.0.insert(&key).is_none(), "the filter is full");
        }
        is_new
    }
}
