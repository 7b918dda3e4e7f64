//! Remembers that a call found no memory, so that the next ones do not search and wait again.
//!
//! It is a hint, so all orderings are relaxed: a call that reads an old value searches once too
//! often, or does without memory as if it had come a moment earlier.

use crate::sync::{AtomicU64, Ordering::Relaxed};

/// After this time, one call looks for layers to evict again.
const SEARCH_AGAIN_AFTER_MS: u64 = 1000;
const NEVER: u64 = u64::MAX;

/// The engine's time of the last search that failed.
pub(crate) struct Shortage(AtomicU64);

impl Shortage {
    pub(crate) fn new() -> Self {
        Self(AtomicU64::new(NEVER))
    }

    pub(crate) fn note(&self, now_ms: u64) {
        self.0.store(now_ms, Relaxed);
    }

    /// A new layer shows that there is memory again, and could be evicted.
    pub(crate) fn end(&self) {
        if self.is_noted() {
            self.0.store(NEVER, Relaxed);
        }
    }

    pub(crate) fn is_noted(&self) -> bool {
        self.0.load(Relaxed) != NEVER
    }

    pub(crate) fn is_fresh(&self, now_ms: u64) -> bool {
        let noted_ms = self.0.load(Relaxed);
        noted_ms != NEVER && now_ms.saturating_sub(noted_ms) < SEARCH_AGAIN_AFTER_MS
    }
}
