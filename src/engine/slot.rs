//! Publishes the values of one principal at a time, and decides about IDs.
//!
//! A principal is one immutable value in an atomic cell. A call loads it and looks for the ID. If
//! the ID was recorded within the last layer period, it is Known: that is the way of nearly all
//! calls. If the quota refuses, nothing is written either. Otherwise the call makes the next value
//! and puts it in place of the one that it has seen, by compare-and-swap. If another call was
//! faster, it begins again with that one's value.
//!
//! So to admit an ID and to charge it are one atomic step. Whoever's swap succeeds has done both. A
//! thread that is stopped anywhere holds up nobody: either its swap has not come, and nothing has
//! happened; or it has, and the value holds all that others need.
//!
//! The rules
//! - Whoever replaces a value first sets the bits of its pending ID ([`Ids::settle`]). So no value
//!   follows that misses an admitted ID (loom-tests: `racers_on_one_new_id`).
//! - A sweep loads the value, then reads the time of the last call, then swaps the value out. A call
//!   notes its time before it swaps. So if an ID was admitted meanwhile, the sweep's swap fails, or
//!   the sweep sees the call's time (loom-tests: `an_admission_against_a_sweep`).
//! - A known ID is recorded again without a swap if the newest layer is of this period. The call
//!   that added that layer has noted its time. So a sweep that has not seen that comes nearly a
//!   window later.
//!
//! The cell swaps with release and loads with acquire. So whoever loads a value sees the bits that
//! were set and the times that were noted before it was published.

use crate::decision::{Decision, Touch};
use crate::engine::principal::{HeldSources, Principal, PrincipalId};
use crate::engine::retry::retry_after;
use crate::engine::shared::Shared;
use crate::filter::{Found, Layer, Lookup, Overfill};
use crate::memory::Room;
use crate::quota::gate::Refused;
use crate::sync::{step, Arc, AtomicU32, AtomicU64, Guard, Ordering::Relaxed, Swap, Wait};

/// So many times, for a millisecond each, a call waits while another one makes the first layer of a
/// period. Then it makes one itself, because the other thread may be gone.
const TURN_SLEEPS: u32 = 100;

/// A value keeps its layers in memory while it is loaded. So drop it before you wait for memory.
pub(crate) type Loaded = Guard<Option<Arc<Principal>>>;

pub(crate) struct Slot {
    principal: Swap<Option<Arc<Principal>>>,
    last_call_ms: AtomicU64,
    /// How many principals have moved in.
    generation: AtomicU32,
    /// 1 while a thread makes the next layer. If each made one, they would evict layers for memory
    /// that nobody needs. A hint: any value is safe.
    growing: AtomicU32,
}

/// What a call wants to do with an ID that is not known.
#[derive(Clone, Copy)]
enum Ask {
    Charge { source: Option<u64> },
    Nothing,
    Record,
}

/// Held by the thread that makes the next layer.
struct Turn<'a>(&'a AtomicU32);

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.store(0, Relaxed);
    }
}

impl Slot {
    pub(crate) fn vacant() -> Self {
        Self {
            principal: Swap::new(None),
            last_call_ms: AtomicU64::new(0),
            generation: AtomicU32::new(0),
            growing: AtomicU32::new(0),
        }
    }

    pub(crate) fn next_generation(&self) -> u32 {
        self.generation.fetch_add(1, Relaxed).wrapping_add(1)
    }

    pub(crate) fn move_in(&self, principal: Principal, last_call_ms: u64) {
        self.note_call(last_call_ms);
        self.principal.store(Some(Arc::new(principal)));
    }

    pub(crate) fn move_out(&self) {
        self.principal.store(None);
    }

    /// Wait-free.
    #[inline]
    pub(crate) fn load(&self) -> Loaded {
        self.principal.load()
    }

    pub(crate) fn last_call_ms(&self) -> u64 {
        self.last_call_ms.load(Relaxed)
    }

    #[inline]
    fn note_call(&self, now_ms: u64) {
        // Loads first: within one millisecond, all callers but one only read.
        if self.last_call_ms.load(Relaxed) < now_ms {
            self.last_call_ms.fetch_max(now_ms, Relaxed);
        }
    }

    /// Runs `read` on the handle's principal. `None` if the handle is stale. Wait-free.
    #[inline]
    pub(crate) fn with<T>(&self, id: PrincipalId, read: impl FnOnce(&Principal) -> T) -> Option<T> {
        self.load().as_deref().filter(|principal| principal.id == id).map(read)
    }

    /// Decides about one ID. Wait-free if it was recorded within the last layer period.
    #[inline]
    pub(crate) fn track(
        &self,
        id: PrincipalId,
        lookup: Lookup,
        source: Option<u64>,
        shared: &Shared,
        room: &impl Room,
    ) -> Decision {
        // Only a call that charges nothing gets `None`.
        self.ask(id, lookup, Ask::Charge { source }, shared, room).unwrap_or(Decision::Known)
    }

    /// Like `track`, but admits no ID.
    #[inline]
    pub(crate) fn touch(&self, id: PrincipalId, lookup: Lookup, shared: &Shared, room: &impl Room) -> Touch {
        match self.ask(id, lookup, Ask::Nothing, shared, room) {
            None => Touch::New,
            Some(Decision::Stale) => Touch::Stale,
            Some(_) => Touch::Known,
        }
    }

    /// Records an ID without charging it, because the host knows it already.
    pub(crate) fn remember(
        &self,
        id: PrincipalId,
        lookup: Lookup,
        shared: &Shared,
        room: &impl Room,
    ) -> Decision {
        self.ask(id, lookup, Ask::Record, shared, room).unwrap_or(Decision::Known)
    }

    /// `None` for a new ID, if the call only asks.
    #[inline]
    fn ask(
        &self,
        id: PrincipalId,
        lookup: Lookup,
        ask: Ask,
        shared: &Shared,
        room: &impl Room,
    ) -> Option<Decision> {
        let held = self.load();
        let Some(principal) = held.as_deref().filter(|held| held.id == id) else {
            return Some(Decision::Stale);
        };
        self.note_call(lookup.now_ms);
        if principal.ids.is_in_newest(lookup, shared.window) {
            return Some(Decision::Known);
        }
        self.decide(held, lookup, ask, shared, room)
    }

    /// The way of all other calls.
    #[inline(never)]
    fn decide(
        &self,
        mut held: Loaded,
        lookup: Lookup,
        ask: Ask,
        shared: &Shared,
        room: &impl Room,
    ) -> Option<Decision> {
        let (now_ms, window) = (lookup.now_ms, shared.window);
        let Some(id) = held.as_ref().map(|principal| principal.id) else { return Some(Decision::Stale) };
        let (mut made, mut overfill, mut turn, wait) = (None, Overfill::None, None, Wait::new());
        let (mut source_memory, mut needs_source_memory) =
            (None, matches!(ask, Ask::Charge { source: Some(_) }));
        loop {
            let Some(principal) = held.as_deref().filter(|held| held.id == id) else {
                return Some(Decision::Stale);
            };
            let found = principal.ids.find(lookup, window);
            let charged = match (&found, ask) {
                (Found::Recent, _) => return Some(Decision::Known),
                (Found::Absent, Ask::Nothing) => return None,
                (Found::Absent, Ask::Charge { source }) => {
                    if needs_source_memory && !principal.has_source_counts() {
                        needs_source_memory = false;
                        drop(held);
                        source_memory = room.reserve_for_principal(HeldSources::BYTES).map(Arc::new);
                        held = self.load();
                        continue;
                    }
                    match principal.charge(source, source_memory.as_ref(), now_ms, shared) {
                        Ok(charged) => Some(charged),
                        Err(Refused { wait_ms, interval_ms }) => {
                            principal.life.count_throttled();
                            let (spread, most_ms) = (lookup.hash.spread(), shared.config.max_throttle_ms());
                            let retry_after_ms = retry_after(wait_ms, interval_ms, spread, most_ms);
                            return Some(Decision::Throttled { retry_after_ms });
                        }
                    }
                }
                (Found::Older(_), _) | (Found::Absent, Ask::Record) => None,
            };
            let is_charged = charged.is_some();
            if let Some(newest) = principal.ids.writable(now_ms, window, overfill).filter(|_| !is_charged) {
                newest.insert(lookup.hash);
                principal.count_re_recorded(&found);
                return Some(Decision::Known);
            }
            let Some(ids) = principal.ids.with(lookup, window, overfill, made.as_ref()) else {
                let is_recent = principal.ids.recent_layer(now_ms, window).is_some();
                let (start_ms, shape) = principal.next_layer(now_ms, shared);
                // Another thread that makes the layer is not waited for while a full one will do.
                let is_others = turn.is_none() && self.growing.swap(1, Relaxed) != 0;
                if is_others && is_recent && overfill == Overfill::None {
                    overfill = Overfill::Double;
                    continue;
                }
                drop(held);
                if is_others && !wait.has_slept(TURN_SLEEPS) {
                    wait.pause();
                } else {
                    turn.get_or_insert(Turn(&self.growing));
                    // If the newest layer is of this period, it will do for a while.
                    match room.reserve(Layer::bytes_for(shape), !is_recent) {
                        Some(bytes) => made = Some(Arc::new(Layer::new(start_ms, shape, bytes))),
                        None => overfill = Overfill::Any,
                    }
                }
                held = self.load();
                continue;
            };
            // If the ID is pending, the newest layer stays the same.
            let pending_in = if ids.is_pending() { principal.ids.newest() } else { None };
            let next = principal.with(ids, charged, lookup, shared);
            principal.ids.settle();
            if let Err(now) = self.principal.replace(&held, Some(Arc::new(next))) {
                held = now;
                continue;
            }
            step();
            if let Some(newest) = pending_in {
                newest.set(lookup.hash);
                newest.count();
            }
            if is_charged {
                principal.life.count_admitted(now_ms, &shared.config);
                return Some(Decision::Admitted);
            }
            principal.count_re_recorded(&found);
            return Some(Decision::Known);
        }
    }

    pub(crate) fn contains(&self, id: PrincipalId, lookup: Lookup, shared: &Shared) -> bool {
        let is_known =
            |principal: &Principal| !matches!(principal.ids.find(lookup, shared.window), Found::Absent);
        self.with(id, is_known).unwrap_or(false)
    }

    /// Puts what `next` makes of the principal in its place, and returns the principal as it was
    /// before. `None` if `next` changes nothing, or there is no principal. Lock-free: `next` runs
    /// again if another thread was faster.
    pub(crate) fn change(&self, mut next: impl FnMut(&Principal) -> Option<Principal>) -> Option<Loaded> {
        let mut held = self.load();
        loop {
            let principal = held.as_deref()?;
            let next = next(principal)?;
            principal.ids.settle();
            match self.principal.replace(&held, Some(Arc::new(next))) {
                Ok(()) => return Some(held),
                Err(now) => held = now,
            }
        }
    }

    /// Empties the slot if its principal had no call for a window and a new one would be equal to
    /// it. Returns that principal.
    pub(crate) fn retire(&self, now_ms: u64, shared: &Shared) -> Option<Loaded> {
        let held = self.load();
        let principal = held.as_deref()?;
        let stays = principal.is_new
            || principal.id == PrincipalId::OVERFLOW
            // Read after the value.
            || shared.window.is_live(self.last_call_ms(), now_ms)
            || !principal.gate.is_as_new(now_ms);
        // If it fails, there was a call.
        (!stays && self.principal.replace(&held, None).is_ok()).then_some(held)
    }
}
