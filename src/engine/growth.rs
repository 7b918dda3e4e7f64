//! Finds memory for layers and names. These are the only places where a call waits.
//!
//! Names, principals and their exact sets may take half of the memory; the layers have what is
//! left. So many principals cannot starve the layers. Nor can large layers keep a new name out:
//! they are evicted for it. No caller may hold a value here, or its layers could not come free.

use super::{principal::SOURCES_BYTES, slot::Slot, Engine, Principal, PrincipalId};
use crate::filter::{Layer, Overfill, Window};
use crate::memory::{NameMemory, Reservation};
use crate::quota::sources::Sources;
use crate::sync::{pause, Arc, Ordering::Relaxed};
use std::collections::BinaryHeap;

/// They take some microseconds.
const FEW_PAUSES: u32 = 8;
/// They take about a tenth of a second.
const MANY_PAUSES: u32 = 110;
/// An eviction also frees a sixteenth of the memory, so that the next one is not due at once.
const FREE_AFTER_EVICTION: u64 = 16;

/// How far a call has come that needs another layer.
#[derive(Default)]
pub(super) struct Growth {
    pub(super) overfill: Overfill,
    pauses: u32,
}

impl Engine {
    /// Takes one step towards a layer with room.
    #[cold]
    pub(super) fn grow(&self, slot: &Slot, id: PrincipalId, window: Window, growth: &mut Growth) {
        // If each thread made a layer, they would evict for memory that nobody needs. But the thread
        // that makes it may be gone, so nobody waits for long.
        if slot.growing.swap(1, Relaxed) != 0 && growth.pauses < MANY_PAUSES {
            pause(growth.pauses);
            *growth = Growth { overfill: Overfill::Double, pauses: growth.pauses + 1 };
            return;
        }
        let next_layer = |principal: &Principal| {
            let rate = principal.gate.quota.map(|quota| quota.rate_per_hour());
            let sizing = if rate.is_some() { &self.sizing.under_quota() } else { &self.sizing };
            let least = sizing.start_capacity(rate, window.window_ms, self.config.layers());
            principal.keys.next_layer(sizing, least, window)
        };
        if let Some((start_ms, shape)) = self.registry.with(id, next_layer).flatten() {
            // A full layer of this period will do for a while, so only the first one is waited for.
            let memory = self.reserve(Layer::bytes_for(shape), shape.growth == 0);
            let add =
                |layer| self.registry.change(id, |old| Some(old.with(old.keys.with_layer(&layer, window)?)));
            if memory.is_none_or(|memory| add(Layer::new(start_ms, shape, memory))) {
                growth.overfill = Overfill::Any;
            }
        }
        slot.growing.store(0, Relaxed);
    }

    /// Lets a principal count its sources, if there is memory for that.
    #[cold]
    pub(super) fn add_sources(&self, id: PrincipalId, now_ms: u64) {
        let Some(held) = self.reserve_for_name(SOURCES_BYTES) else {
            self.ignored_sources.fetch_add(1, Relaxed);
            return;
        };
        let sources = Some(Arc::new((Sources::new(now_ms), Arc::new(held))));
        let with = |old: &Principal| Principal { sources: sources.clone(), ..old.clone() };
        self.registry.change(id, |old| old.sources.is_none().then(|| with(old)));
    }

    pub(super) fn reserve_for_name(&self, bytes: u64) -> Option<NameMemory> {
        Some((self.names_budget.reserve(bytes)?, self.reserve(bytes, true)?))
    }

    /// Evicts layers if need be, and waits for their readers. In the end, a patient caller evicts
    /// others in place of those with readers.
    fn reserve(&self, bytes: u64, is_patient: bool) -> Option<Reservation> {
        let evict = |free| {
            self.evict(free);
            self.budget.reserve(bytes)
        };
        for n in 0..if is_patient { MANY_PAUSES } else { FEW_PAUSES } {
            match self.budget.reserve(bytes).or_else(|| evict(bytes)) {
                None => pause(n),
                reserved => return reserved,
            }
        }
        is_patient.then(|| evict(bytes.saturating_add(self.budget.leaving())))?
    }

    /// Drops the oldest layers of the largest principals until `bytes` and a little more will fit.
    fn evict(&self, bytes: u64) {
        let wanted = bytes.saturating_add(self.budget.limit / FREE_AFTER_EVICTION);
        let slots = &self.registry.slots;
        let size =
            |n: usize| Some((slots[n].load().as_ref()?.keys.layer_bytes(), n)).filter(|size| size.0 > 0);
        let mut largest: Option<BinaryHeap<_>> = None;
        // Other threads may evict, too.
        while !self.budget.will_fit(wanted) {
            let largest = largest.get_or_insert_with(|| (0..slots.len()).filter_map(size).collect());
            let Some((_, n)) = largest.pop() else { break };
            let before = slots[n].change(|old| Some(old.with(old.keys.without_oldest(1))));
            if let Some(oldest) = before.as_ref().and_then(|before| before.keys.layers.last()) {
                oldest.info.memory.leave();
                self.evicted_layers.fetch_add(1, Relaxed);
            }
            largest.extend(size(n));
        }
    }
}
