//! Finds memory for layers and names. These are the only places where a call waits.
//!
//! Names, principals and their exact sets may take half of the memory; the layers have what is
//! left. So many principals cannot starve the layers. Nor can large layers keep a new name out:
//! they are evicted for it. No caller may hold a value here, or its layers could not come free.
//!
//! What holds an active key under a key limit is never evicted: neither a table nor a live layer.

mod expected;
mod pages;
mod shortage;
mod sweep;

pub(crate) use shortage::Shortage;

use super::keys::Overfill;
use super::principal::{Attempt, CountedSources, Principal, PrincipalId, State};
use super::registry::Slot;
use super::Engine;
use crate::memory::{NameMemory, Reservation};
use crate::ring::{Layer, Window};
use crate::sync::{pause, Arc, Ordering::Relaxed};
use std::collections::BinaryHeap;

/// They take some microseconds.
const SHORT_WAIT_STEPS: u32 = 8;
/// They take about a tenth of a second.
const LONG_WAIT_STEPS: u32 = 110;
/// An eviction also frees a sixteenth of the memory, so that the next one is not due at once.
const EVICTION_HEADROOM_DIVISOR: u64 = 16;

/// Whether a call still needs the memory for which it evicts.
type IsNeeded<'a> = &'a dyn Fn() -> bool;

/// How long a call waits for memory.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum WaitPolicy {
    /// The call can do without it for a while.
    Short,
    Long,
}

#[derive(PartialEq)]
enum Eviction {
    Unrestricted,
    /// Active keys under a key limit hold memory, and no wait will free that.
    SkippedKeyLimited,
}

/// What came of a try to add a layer.
pub(crate) enum AddLayerResult {
    Added,
    NoMemory,
    /// Another thread has added it, or dropped the principal.
    NotNeeded,
}

impl Engine {
    /// Takes one step towards a layer with room.
    #[cold]
    pub(crate) fn provide_layer(&self, slot: &Slot, id: PrincipalId, window: Window, attempt: &mut Attempt) {
        // If each thread made a layer, they would evict for memory that nobody needs. But the
        // thread that makes it may be gone, so nobody waits for long.
        let is_another_growing = slot.growing.swap(true, Relaxed);
        if is_another_growing && attempt.wait_steps < LONG_WAIT_STEPS {
            pause(attempt.wait_steps);
            attempt.wait_steps += 1;
            attempt.overfill = Overfill::Double;
            return;
        }
        match self.try_to_add_layer(id, window) {
            AddLayerResult::Added | AddLayerResult::NoMemory => attempt.overfill = Overfill::Any,
            AddLayerResult::NotNeeded => {}
        }
        slot.growing.store(false, Relaxed);
    }

    fn try_to_add_layer(&self, id: PrincipalId, window: Window) -> AddLayerResult {
        let next_layer = |principal: Principal| {
            let per_hour = principal.quota_state.quota().map(|quota| quota.rate_per_hour());
            self.growth.next_layer(&principal.keys, per_hour, self.budget.used(), window)
        };
        let Some((start_ms, shape)) = self.copy_of(id).and_then(next_layer) else {
            return AddLayerResult::NotNeeded;
        };
        // A full layer of this period will do for a while, so only the first one is waited for.
        let wait_policy = if shape.growth == 0 { WaitPolicy::Long } else { WaitPolicy::Short };
        // Another thread may add it meanwhile.
        let is_missing = |principal: Principal| principal.keys.ring.free_capacity(window) == 0;
        let is_needed = || self.copy_of(id).is_some_and(is_missing);
        let Some(memory) = self.reserve_while(Layer::bytes_for(shape), wait_policy, &is_needed) else {
            return if is_needed() { AddLayerResult::NoMemory } else { AddLayerResult::NotNeeded };
        };
        self.publish_layer(id, &Layer::reserved(start_ms, shape, memory), window)
    }

    pub(crate) fn publish_layer(&self, id: PrincipalId, layer: &Layer, window: Window) -> AddLayerResult {
        let added = self.change(id, |next, _| {
            if !next.keys.ring.is_next(layer, window) {
                return None;
            }
            next.keys.add_layer(layer, window);
            Some(())
        });
        if added.is_some() {
            self.shortage.end();
            AddLayerResult::Added
        } else {
            AddLayerResult::NotNeeded
        }
    }

    /// Lets a principal count its sources, if there is memory for that.
    #[cold]
    pub(crate) fn add_sources(&self, id: PrincipalId, now_ms: u64) {
        let Some(memory) = self.reserve_for_name(CountedSources::BYTES) else {
            self.ignored_sources.fetch_add(1, Relaxed);
            return;
        };
        let sources = Arc::new(CountedSources::new(memory, now_ms));
        self.change(id, |next, _| {
            next.sources.get_or_insert_with(|| Arc::clone(&sources));
            Some(())
        });
    }

    pub(crate) fn reserve_for_name(&self, bytes: u64) -> Option<NameMemory> {
        let in_names_part = self.names_budget.reserve(bytes)?;
        let in_total = self.reserve(bytes, WaitPolicy::Long)?;
        Some(NameMemory::new(in_names_part, in_total))
    }

    /// Evicts layers if need be. Once a long wait for their readers has failed, no other follows.
    pub(crate) fn reserve(&self, bytes: u64, wait_policy: WaitPolicy) -> Option<Reservation> {
        self.reserve_while(bytes, wait_policy, &|| true)
    }

    fn reserve_while(
        &self,
        bytes: u64,
        wait_policy: WaitPolicy,
        is_needed: IsNeeded<'_>,
    ) -> Option<Reservation> {
        if let Some(reserved) = self.budget.reserve(bytes) {
            return Some(reserved);
        }
        let now_ms = self.time.latest_ms();
        if self.config.has_only_tables || self.shortage.is_fresh(now_ms) {
            return None;
        }
        let is_known_to_be_short = self.shortage.is_noted();
        let reserved = self.evict_and_wait(
            bytes,
            if is_known_to_be_short { WaitPolicy::Short } else { wait_policy },
            is_needed,
        );
        if reserved.is_none() && wait_policy == WaitPolicy::Long && is_needed() {
            self.shortage.note(now_ms);
        }
        reserved
    }

    fn evict_and_wait(
        &self,
        bytes: u64,
        wait_policy: WaitPolicy,
        is_needed: IsNeeded<'_>,
    ) -> Option<Reservation> {
        let wait_steps = match wait_policy {
            WaitPolicy::Short => SHORT_WAIT_STEPS,
            WaitPolicy::Long => LONG_WAIT_STEPS,
        };
        for wait_step in 0..wait_steps {
            if let Some(reserved) = self.budget.reserve(bytes) {
                return Some(reserved);
            }
            if !is_needed() {
                return None;
            }
            let eviction = self.evict(bytes, is_needed);
            if let Some(reserved) = self.budget.reserve(bytes) {
                return Some(reserved);
            }
            if eviction == Eviction::SkippedKeyLimited && !self.budget.will_fit(bytes) {
                return None;
            }
            pause(wait_step);
        }
        if wait_policy == WaitPolicy::Short {
            return None;
        }
        // The evicted layers still have readers. Evict further layers instead of failing.
        self.evict(bytes.saturating_add(self.budget.leaving()), is_needed);
        self.budget.reserve(bytes)
    }

    /// Drops the oldest layers of the largest principals until `bytes` and a little more will fit.
    /// Expired layers go first. If they make room for `bytes`, all live ones stay.
    fn evict(&self, bytes: u64, is_needed: IsNeeded<'_>) -> Eviction {
        let wanted = bytes.saturating_add(self.budget.limit / EVICTION_HEADROOM_DIVISOR);
        let mut eviction = Eviction::Unrestricted;
        if self.budget.will_fit(wanted) {
            return eviction;
        }
        let mut by_size = BinaryHeap::new();
        let victim_of = |id: PrincipalId| Some((self.view(id, |view| victim(view))??, id.raw()));
        for id in self.registry.handles() {
            if self.key_limit(id).is_some() {
                eviction = Eviction::SkippedKeyLimited;
            }
            // The host may not sweep.
            if self.read_table(id, |table, window| Some(table.has_expired(window))) == Some(true) {
                self.drop_expired_parts(id);
            }
            by_size.extend(victim_of(id));
        }
        let mut needs_live_layers = false;
        // Other threads may evict, too.
        while !self.budget.will_fit(wanted) && is_needed() {
            let Some((Victim { is_expired, .. }, largest)) = by_size.pop() else { break };
            if !is_expired && !needs_live_layers {
                if self.budget.will_fit(bytes) {
                    break;
                }
                needs_live_layers = true;
            }
            self.evict_oldest_layer(PrincipalId(largest), is_needed);
            by_size.extend(victim_of(PrincipalId(largest)));
        }
        eviction
    }

    fn evict_oldest_layer(&self, id: PrincipalId, is_needed: IsNeeded<'_>) {
        let evicted = self.change(id, |next, window| {
            victim(&State::of_unpublished(next, window)).filter(|_| is_needed())?;
            let oldest = next.keys.ring.last().cloned();
            next.keys.ring.keep_newest(next.keys.ring.len() - 1, window);
            oldest
        });
        if let Some(memory) = evicted.as_ref().and_then(|oldest| oldest.info.memory.as_ref()) {
            memory.leave();
            self.evicted_layers.fetch_add(1, Relaxed);
        }
    }
}

/// A principal's oldest layer. The greatest is evicted first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Victim {
    is_expired: bool,
    bytes_of_all_layers: u64,
}

/// `None` if the principal has no layer, or the oldest one must stay.
fn victim(principal: &State<'_>) -> Option<Victim> {
    let oldest = principal.layers().last()?;
    let is_expired = !principal.window.is_live(oldest.start_ms);
    let is_evictable = is_expired || principal.key_limit().is_none();
    is_evictable.then(|| Victim {
        is_expired,
        bytes_of_all_layers: principal.layers().iter().map(Layer::bytes).sum(),
    })
}
