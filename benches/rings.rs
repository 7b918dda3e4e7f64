//! The peers of the filter: four Bloom filters, of which the oldest is cleared in each period.
//!
//! The caller hashes a key once. It reads the clock with `rotate`, which returns the index of the
//! newest layer, so many keys can share one reading. Unlike Tollgate, a ring cannot grow.

use crate::clock::{PERIOD_SECONDS, since};
use fastbloom::{AtomicBloomFilter, BloomFilter};
use foldhash::fast::FixedState;
use std::hash::{BuildHasher, Hash};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// The false-positive rate of each filter.
pub const RATE: f64 = 0.001;

/// The hash of the peers, whose default is slower.
#[inline]
pub fn hash(key: impl Hash) -> u64 {
    FixedState::with_seed(42).hash_one(key)
}

/// Takes no lock. It may call a key new in two threads, and may lose one while a layer is cleared.
pub struct FastbloomRing {
    layers: [AtomicBloomFilter; 4],
    start: Instant,
    period: AtomicU64,
}

impl FastbloomRing {
    pub fn new(per_layer: u64) -> Self {
        let layer = |_| AtomicBloomFilter::with_false_pos(RATE / 4.0).expected_items(per_layer as usize);
        Self { layers: std::array::from_fn(layer), start: Instant::now(), period: AtomicU64::new(0) }
    }

    pub fn bits(&self) -> usize {
        self.layers.iter().map(AtomicBloomFilter::num_bits).sum()
    }

    /// Replaces the newest layer with one that holds `hashes`. That is several times as fast as
    /// `insert`, because the cache misses of plain writes overlap.
    pub fn fill(&mut self, hashes: impl Iterator<Item = u64>) {
        let newest = self.rotate();
        let layer = &mut self.layers[newest];
        let mut plain = BloomFilter::with_num_bits(layer.num_bits()).hashes(layer.num_hashes());
        for hash in hashes {
            plain.insert_hash(hash);
        }
        *layer = AtomicBloomFilter::from_vec(plain.iter().collect()).hashes(layer.num_hashes());
    }

    #[inline]
    pub fn rotate(&self) -> usize {
        let period = since(self.start).as_secs() / PERIOD_SECONDS;
        if period > self.period.load(Relaxed) {
            for skipped in self.period.fetch_max(period, Relaxed)..period {
                self.layers[(skipped as usize + 1) % 4].clear();
            }
        }
        period as usize % 4
    }

    #[inline]
    pub fn contains(&self, newest: usize, hash: u64) -> bool {
        (0..4).any(|age| self.layers[(newest + 4 - age) % 4].contains_hash(hash))
    }

    #[inline]
    pub fn insert(&self, newest: usize, hash: u64) -> bool {
        // Reads first, so that a known key writes nothing.
        if self.layers[newest].contains_hash(hash) {
            return false;
        }
        self.layers[newest].insert_hash(hash);
        !(1..4).any(|step| self.layers[(newest + step) % 4].contains_hash(hash))
    }
}

/// Only one thread can use it.
pub struct SbbfRing {
    layers: [sbbf_rs_safe::Filter; 4],
    start: Instant,
    period: usize,
}

impl SbbfRing {
    /// Gives each layer about a quarter of the false-positive rate.
    const BITS_PER_KEY: usize = 23;

    pub fn new(per_layer: u64) -> Self {
        let layer = |_| sbbf_rs_safe::Filter::new(Self::BITS_PER_KEY, per_layer as usize);
        Self { layers: std::array::from_fn(layer), start: Instant::now(), period: 0 }
    }

    #[inline]
    fn rotate(&mut self) -> usize {
        let period = (since(self.start).as_secs() / PERIOD_SECONDS) as usize;
        while self.period < period {
            self.period += 1;
            self.layers[self.period % 4].reset();
        }
        period % 4
    }

    #[inline]
    pub fn insert(&mut self, hash: u64) -> bool {
        let newest = self.rotate();
        let was_in_newest = self.layers[newest].insert_hash(hash);
        !was_in_newest && !(1..4).any(|step| self.layers[(newest + step) % 4].contains_hash(hash))
    }
}
