//! Lets lookups free the expired [layers](crate::ring#terms) of a filter that gets no inserts.
//!
//! A filter is *quiet* once a whole period has passed without an insert. Until then its inserts
//! free the memory, and its lookups write nothing. In a quiet filter, the first lookup after a
//! layer has expired drops that layer, with one try of a swap. Each further lookup returns a step
//! of its memory to the system, until none is left.

use super::{LayeredBloomFilter, State};
use crate::ring::{Ring, Window};
use crate::sync::Arc;

impl LayeredBloomFilter {
    /// Whether a lookup that has loaded `state` should call [`clean_up`](Self::clean_up).
    /// Wait-free.
    #[inline(always)]
    pub(super) fn needs_cleanup(&self, state: &State, window: Window) -> bool {
        window.now_ms >= state.quiet_ms
            && (has_expired_layer(&state.ring, window) || self.releases.is_waiting())
    }

    /// Drops the expired layers, or else returns one step of dropped layers to the system.
    /// `clock_ms` is the lookup's reading of the clock. Lock-free, apart from the allocator.
    #[cold]
    #[inline(never)]
    pub(super) fn clean_up(&self, clock_ms: u64) {
        let loaded = self.state.load();
        let state = State::of(&loaded);
        if !has_expired_layer(&state.ring, self.window_at(self.time.at(clock_ms))) {
            return self.releases.step();
        }
        // The filter's time must pass the expiry, as in an insert. Otherwise a later call with an
        // earlier time would miss keys that are live at that time.
        let window = self.window_at(self.time.advance(clock_ms));
        // A paused insert may still use these claims, and its key must be in the next ring.
        state.claims.close(&state.ring);
        let mut ring = state.counted_ring();
        ring.keep_newest(ring.live(window).len(), window);
        // If another call was faster, that one has dropped the layers.
        let _is_first = self.state.replace(&loaded, Some(Arc::new(State::new(ring, state.losses, window))));
    }
}

/// Returns the time from which a filter is quiet if it still has this ring.
pub(super) fn quiet_ms(ring: &Ring, window: Window) -> u64 {
    // An insert after the newest layer's period adds another layer.
    ring.first().map_or(0, |newest| newest.start_ms.saturating_add(2 * window.period_ms))
}

#[inline(always)]
fn has_expired_layer(ring: &Ring, window: Window) -> bool {
    ring.last().is_some_and(|oldest| !window.is_live(oldest.start_ms))
}
