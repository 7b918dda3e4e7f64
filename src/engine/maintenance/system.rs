//! Keeps an engine going if the system has no memory left.
//!
//! The engine then acts as if the memory that it uses were its limit. It evicts layers for what it
//! needs, and goes without if that frees too little.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

use super::EVICTION_HEADROOM_DIVISOR;
use crate::engine::Engine;
use crate::memory::{Reservation, SPARE_BYTES};
use crate::ring::Layer;
use crate::ring::growth::LARGEST_LAYER_DIVISOR;
use crate::ring::shape::Shape;

impl Engine {
    /// Allocates a layer for which `memory` is reserved. If the system refuses, this allocates a
    /// smaller one, and evicts layers for it if necessary. Returns `None` if that fails, too.
    pub(super) fn allocate_layer(&self, start_ms: u64, shape: Shape, memory: Reservation) -> Option<Layer> {
        let allocate = |shape, memory| {
            Layer::try_reserved(start_ms, shape, memory).filter(|_| self.budget.system_has_room())
        };
        if let Some(layer) = allocate(shape, memory) {
            return Some(layer);
        }
        let smaller = shape.cut_to(self.grown_bytes() / LARGEST_LAYER_DIVISOR);
        let bytes = Layer::bytes_for(smaller);
        self.retry_with_eviction(bytes, || allocate(smaller, self.budget.reserve(bytes)?))
    }

    /// Returns whether the system lets the engine grow by a principal or a page, and evicts layers
    /// for that if necessary.
    pub(super) fn make_room_in_system(&self) -> bool {
        let ask = || self.budget.system_has_room().then_some(());
        ask().or_else(|| self.retry_with_eviction(0, ask)).is_some()
    }

    /// Returns the bytes that the engine uses beyond its fixed memory. Most of that fixed memory is
    /// for slots, which are only allocated when they are used.
    fn grown_bytes(&self) -> u64 {
        self.budget.used() - self.fixed.bytes()
    }

    /// Calls `allocate`, which needs `bytes` from the system. If it fails, this evicts layers and
    /// calls it once more.
    #[cold]
    fn retry_with_eviction<T>(&self, bytes: u64, allocate: impl Fn() -> Option<T>) -> Option<T> {
        let free_and_allocate = || {
            // Dropped layers may still wait to go back to the system.
            self.budget.releases().finish();
            allocate()
        };
        if let Some(allocated) = free_and_allocate() {
            return Some(allocated);
        }
        let now_ms = self.time.latest_ms();
        if self.shortage.is_fresh(now_ms) {
            return None;
        }
        // What is still free under the limit is of no use, so ask for that as well.
        let unusable = self.budget.limit - self.budget.used();
        let headroom = self.grown_bytes() / EVICTION_HEADROOM_DIVISOR;
        self.evict(unusable + bytes + SPARE_BYTES, headroom, &|| true);
        let allocated = free_and_allocate();
        if allocated.is_none() {
            self.shortage.note(now_ms);
        }
        allocated
    }
}
