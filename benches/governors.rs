//! A peer of the limiter: governor for the quotas, and a map for the active keys. The map stores a
//! hash of tenant and key, so a look-up allocates nothing. It may charge two threads for one key.

use crate::clock::{WINDOW, since};
use dashmap::DashMap;
use foldhash::fast::RandomState as FastHash;
use governor::{RateLimiter, clock::DefaultClock, state::keyed::DashMapStateStore};
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Instant;

/// It never removes an expired key, so its memory has no bound.
pub struct WithDashMap {
    hash: FastHash,
    start: Instant,
    /// The second in which each key expires.
    active: DashMap<u64, AtomicU64, FastHash>,
    quotas: RateLimiter<u64, DashMapStateStore<u64, FastHash>, DefaultClock>,
}

impl WithDashMap {
    /// Each tenant may bring `burst` keys. Its next token takes a window, so none comes during a
    /// row, which would let a refused key pass.
    pub fn new(burst: u32, capacity: usize) -> Self {
        let hash = FastHash::default();
        let quota = governor::Quota::with_period(WINDOW).unwrap().allow_burst(burst.try_into().unwrap());
        let active = DashMap::with_capacity_and_hasher(capacity, hash.clone());
        // Touches each page, or the first keys would pay for the memory of all.
        (0..capacity as u64 / 4).for_each(|key| _ = active.insert(key, AtomicU64::new(0)));
        active.clear();
        let quotas = RateLimiter::dashmap_with_hasher(quota, hash.clone());
        Self { hash, start: Instant::now(), active, quotas }
    }

    #[inline]
    pub fn check(&self, tenant: &str, key: u64) -> bool {
        let now = since(self.start).as_secs();
        let renewed = now + WINDOW.as_secs();
        let both = self.hash.hash_one((tenant, key));
        if let Some(expiry) = self.active.get(&both).filter(|expiry| now < expiry.load(Relaxed)) {
            expiry.store(renewed, Relaxed);
            return true;
        }
        let passes = self.quotas.check_key(&self.hash.hash_one(tenant)).is_ok();
        if passes {
            self.active.insert(both, AtomicU64::new(renewed));
        }
        passes
    }
}
