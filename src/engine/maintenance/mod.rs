//! Finds memory for new principals and for their layers, by evicting layers if necessary. These are
//! the only places where a call waits.
//!
//! *Name memory* holds the principals themselves, and the counts of their sources. It may take at
//! most half of the memory limit, which leaves the other half to the layers. Within its half, name
//! memory has priority: layers are evicted to make room for it.
//!
//! If a principal has a key limit, none of its live keys is evicted.
//!
//! An evicted layer's memory becomes free only when its last reader is done. So a call may have to
//! wait, and must have no principal loaded itself. A wait consists of *back-off steps*, which first
//! spin, then yield, and then sleep for a millisecond.
//!
//! Terms are defined in [`engine`](crate::engine#terms).

mod pages;
mod shortage;
mod sweep;
mod sweeper;
mod system;

pub(crate) use shortage::Shortage;
pub(crate) use sweeper::Sweeper;

use super::Engine;
use super::keys::Overfill;
use super::principal::{Attempt, CountedSources, PrincipalId, PrincipalValue, SharedSources, State};
use super::registry::Slot;
use crate::memory::{NameMemory, Reservation};
use crate::quota::sources::Decay;
use crate::ring::{Layer, Window};
use crate::sync::{Arc, Ordering::Relaxed, pause};
use std::collections::BinaryHeap;

/// The number of back-off steps of a short wait: some microseconds in all.
const SHORT_WAIT_STEPS: u32 = 8;
/// The number of back-off steps of a long wait: about 100 ms in all.
const LONG_WAIT_STEPS: u32 = 110;
/// The memory limit divided by this number is the *headroom*: the extra bytes that an eviction
/// tries to free, so that the next eviction is not due at once.
const EVICTION_HEADROOM_DIVISOR: u64 = 16;

/// A callback that returns whether the caller still needs the memory that it asked for.
type IsNeeded<'a> = &'a dyn Fn() -> bool;

/// How long a call waits for the memory of evicted layers to become free.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum WaitPolicy {
    /// Wait for some microseconds, because the call can do without the memory for a while.
    Short,
    /// Wait for up to about 100 ms. If the memory is still not free then, evict further layers.
    Long,
}

/// Whether an eviction had to spare the keys of principals that have a key limit.
#[derive(PartialEq)]
enum Eviction {
    Unrestricted,
    /// Some principal has a key limit, so its live keys were spared. Waiting will not free their
    /// memory.
    SkippedKeyLimited,
}

/// The result of an attempt to add a layer to a principal.
pub(crate) enum AddLayerResult {
    Added,
    NoMemory,
    /// The layer is no longer needed: another thread has added one, or has dropped the principal.
    NotNeeded,
}

impl Engine {
    /// Tries to add a layer to a principal, or waits briefly if another thread is adding one.
    /// Afterwards the caller must retry its key with the updated `attempt`, which counts the waits
    /// and says how far the newest layer may now be filled beyond its capacity.
    #[cold]
    pub(crate) fn provide_layer(&self, slot: &Slot, id: PrincipalId, window: Window, attempt: &mut Attempt) {
        // If each thread made a layer, they would evict for memory that nobody needs. But the
        // thread that makes it may have stalled, so the others wait only for a limited time.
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
        let next_layer = |principal: PrincipalValue| {
            let per_hour = principal.quota_state.quota().map(|quota| quota.rate_per_hour());
            self.growth.next_layer(&principal.keys, per_hour, self.budget.used(), window)
        };
        let Some((start_ms, shape)) = self.copy_of(id).and_then(next_layer) else {
            return AddLayerResult::NotNeeded;
        };
        // A full layer of this period can be overfilled for a while. So only the period's first
        // layer is worth a long wait.
        let wait_policy = if shape.growth == 0 { WaitPolicy::Long } else { WaitPolicy::Short };
        // Another thread may add the layer while this one waits for memory.
        let is_missing = |principal: PrincipalValue| principal.keys.ring.free_capacity(window) == 0;
        let is_needed = || self.copy_of(id).is_some_and(is_missing);
        let Some(memory) = self.reserve_while(Layer::bytes_for(shape), wait_policy, &is_needed) else {
            return if is_needed() { AddLayerResult::NoMemory } else { AddLayerResult::NotNeeded };
        };
        match self.allocate_layer(start_ms, shape, memory) {
            Some(layer) => self.publish_layer(id, &layer, window),
            None => AddLayerResult::NoMemory,
        }
    }

    /// Adds `layer` to a principal as its newest layer. Does nothing if another thread has added a
    /// layer first.
    fn publish_layer(&self, id: PrincipalId, layer: &Layer, window: Window) -> AddLayerResult {
        let added = self.change(id, |next, _| {
            if !next.keys.ring.is_next(layer, window) {
                return None;
            }
            next.drop_expired_parts(window);
            next.keys.ring.add(layer.clone());
            Some(())
        });
        if added.is_some() {
            self.shortage.end();
            AddLayerResult::Added
        } else {
            AddLayerResult::NotNeeded
        }
    }

    /// Allocates a principal's counters of new keys for each source. If there is no memory for
    /// them, counts that failure in `Engine::ignored_sources`.
    #[cold]
    pub(crate) fn add_sources(&self, id: PrincipalId, now_ms: u64) {
        let Some(memory) = self.reserve_for_name(CountedSources::BYTES) else {
            self.ignored_sources.fetch_add(1, Relaxed);
            return;
        };
        let shared = Arc::new(SharedSources::new(memory));
        self.change(id, |next, window| {
            let decay = Decay::new(next.quota_state.period_ms(window.window_ms), now_ms);
            next.sources
                .get_or_insert_with(|| Arc::new(CountedSources { shared: Arc::clone(&shared), decay }));
            Some(())
        });
    }

    /// Reserves `bytes` of name memory, evicting layers if necessary. Returns `None` if name memory
    /// would exceed half of the limit, or if the bytes cannot be freed.
    pub(crate) fn reserve_for_name(&self, bytes: u64) -> Option<NameMemory> {
        let in_names_part = self.names_budget.reserve(bytes)?;
        if !self.make_room_in_system() {
            return None;
        }
        let in_total = self.reserve(bytes, WaitPolicy::Long)?;
        Some(NameMemory::new(in_names_part, in_total))
    }

    /// Reserves `bytes`, evicting layers and waiting for their readers if necessary. Returns `None`
    /// if the bytes cannot be freed.
    pub(crate) fn reserve(&self, bytes: u64, wait_policy: WaitPolicy) -> Option<Reservation> {
        self.reserve_while(bytes, wait_policy, &|| true)
    }

    /// Reserves `bytes`, evicting layers and waiting for their readers if necessary. Returns `None`
    /// if the bytes cannot be freed, or if `is_needed` returns `false` meanwhile.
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
        // A failed long wait starts a `Shortage`, which lasts until a layer is added. In its first
        // second no call evicts. After that second, calls evict again but wait only briefly.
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
        let headroom = self.budget.limit / EVICTION_HEADROOM_DIVISOR;
        for wait_step in 0..wait_steps {
            if let Some(reserved) = self.budget.reserve(bytes) {
                return Some(reserved);
            }
            if !is_needed() {
                return None;
            }
            let eviction = self.evict(bytes, headroom, is_needed);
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
        self.evict(bytes.saturating_add(self.budget.leaving()), headroom, is_needed);
        self.budget.reserve(bytes)
    }

    /// Evicts layers to make room for `bytes` and the `headroom`, without waiting for their
    /// readers. Expired layers go first, and then the oldest layers of the largest principals.
    fn evict(&self, bytes: u64, headroom: u64, is_needed: IsNeeded<'_>) -> Eviction {
        let wanted = bytes.saturating_add(headroom);
        let mut eviction = Eviction::Unrestricted;
        if self.budget.will_fit(wanted) {
            return eviction;
        }
        let mut by_size = BinaryHeap::new();
        let victim_of = |id: PrincipalId| Some((self.view(id, |view| victim(view))??, id.0));
        for id in self.registry.handles() {
            if self.view(id, |view| view.key_limit()).flatten().is_some() {
                eviction = Eviction::SkippedKeyLimited;
            }
            // Drop expired tables here too, because the host might never call `sweep`.
            if self.view(id, |view| view.has_expired_table()) == Some(true) {
                self.drop_expired_parts(id);
            }
            by_size.extend(victim_of(id));
        }
        let mut needs_live_layers = false;
        // Other threads may evict, too.
        while !self.budget.will_fit(wanted) && is_needed() {
            let Some((Victim { is_expired, .. }, largest)) = by_size.pop() else { break };
            // Do not start on live layers for the headroom alone.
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

/// The eviction priority of a principal's oldest layer. Expired layers are evicted first, and then
/// those of the principal whose layers take the most bytes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Victim {
    is_expired: bool,
    bytes_of_all_layers: u64,
}

/// Returns the eviction priority of a principal's oldest layer. Returns `None` if it has no layer,
/// or if that layer is live and the principal has a key limit.
fn victim(principal: &State<'_>) -> Option<Victim> {
    let oldest = principal.layers().last()?;
    let is_expired = !principal.window.is_live(oldest.start_ms);
    let is_evictable = is_expired || principal.key_limit().is_none();
    is_evictable.then(|| Victim {
        is_expired,
        bytes_of_all_layers: principal.layers().iter().map(Layer::bytes).sum(),
    })
}
