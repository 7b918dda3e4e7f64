//! Remembers a memory *shortage*: a call has evicted Bloom filter layers, waited for their memory,
//! and still not got enough. Later calls then do not repeat that search and wait.
//!
//! A shortage is only a hint, so all orderings are relaxed. At worst, a call that reads an outdated
//! value evicts needlessly, or goes without memory that has just become free.

use crate::sync::{AtomicU64, Ordering::Relaxed};

/// The time after a shortage during which no call looks for layers to evict.
const SEARCH_AGAIN_AFTER_MS: u64 = 1000;
const NEVER: u64 = u64::MAX;

/// The time of the last shortage in milliseconds, or [`NEVER`] if there was none or it has ended.
pub(crate) struct Shortage(AtomicU64);

impl Shortage {
    pub(crate) fn new() -> Self {
        Self(AtomicU64::new(NEVER))
    }

    pub(crate) fn note(&self, now_ms: u64) {
        self.0.store(now_ms, Relaxed);
    }

    /// Ends the shortage. Call it after a layer was added, because that shows that there is memory
    /// again, and gives later calls a layer to evict.
    pub(crate) fn end(&self) {
        if self.is_noted() {
            self.0.store(NEVER, Relaxed);
        }
    }

    /// Returns whether a shortage began, however long ago, and has not ended.
    pub(crate) fn is_noted(&self) -> bool {
        self.0.load(Relaxed) != NEVER
    }

    /// Returns whether a call ran into a shortage within the last second, and it has not ended.
    pub(crate) fn is_fresh(&self, now_ms: u64) -> bool {
        let noted_ms = self.0.load(Relaxed);
        noted_ms != NEVER && now_ms.saturating_sub(noted_ms) < SEARCH_AGAIN_AFTER_MS
    }
}
