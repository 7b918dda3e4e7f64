//! Finds principals by name and by handle, and bounds their memory.
//!
//! There is a fixed row of slots, a map from names to handles, and a stack of free slots. A handle
//! is `generation << slot_bits | slot`. The principal in a slot knows its handle, so one comparison
//! tells a stale one.
//!
//! Whoever puts a name into the map first has interned it; the loser of a race gives its slot back.
//! A principal is new, and safe from sweeps, until its name is in the map and its quota applied. To
//! drop a principal, a sweep empties the slot, takes the name out of the map and frees the slot.
//! The slot's next principal gets the next generation.
//!
//! Names, principals and their exact sets may take half of the memory; the layers have what is
//! left. So many principals cannot starve the layers. Nor can large layers keep a new name out:
//! they are evicted for it.
//!
//! Orderings
//! - A principal is stored in its slot before its handle is put into the map. The map's cells
//!   publish with release and load with acquire, so whoever finds a handle finds its principal
//!   (loom-tests: `two_callers_intern_one_name`).

use crate::config::Config;
use crate::engine::free::FreeSlots;
use crate::engine::known::KnownCounts;
use crate::engine::names::Names;
use crate::engine::principal::{Principal, PrincipalId};
use crate::engine::slot::Slot;
use crate::memory::{Budget, Held, Room};
use crate::quota::Limiter;
use crate::sync::Arc;
use std::collections::BinaryHeap;

/// An eviction also frees a sixteenth of the memory, so that the next one is not due at once.
const FREE_AFTER_EVICTION: u64 = 16;

pub(crate) struct Registry {
    /// One for each principal, and one for the overflow gate.
    slots: Box<[Slot]>,
    slot_bits: u32,
    names: Names<u32>,
    free: FreeSlots,
    /// The part of the memory that names and principals may take.
    share: Arc<Budget>,
    pub(crate) known: KnownCounts,
    limiter: Limiter,
}

impl Registry {
    pub(crate) fn new(config: &Config) -> Self {
        let count = config.max_principals();
        Self {
            slots: (0..=count).map(|_| Slot::vacant()).collect(),
            slot_bits: u32::BITS - count.leading_zeros(),
            names: Names::new(count, config.seed()),
            free: FreeSlots::new(count),
            share: Arc::new(Budget::new(config.max_memory_bytes() / 2)),
            known: KnownCounts::new(count as usize + 1),
            limiter: config.limiter(),
        }
    }

    pub(crate) fn slot_of(&self, id: PrincipalId) -> usize {
        if id == PrincipalId::OVERFLOW {
            self.slots.len() - 1
        } else {
            (id.0 & ((1 << self.slot_bits) - 1)) as usize
        }
    }

    /// The slot of a handle. It may hold another principal by now. `None` if the number is no
    /// handle.
    #[inline]
    pub(crate) fn slot(&self, id: PrincipalId) -> Option<&Slot> {
        self.slots.get(self.slot_of(id))
    }

    /// All slots, the overflow gate's last.
    pub(crate) fn slots(&self) -> &[Slot] {
        &self.slots
    }

    /// Runs `read` on the handle's principal. `None` if the handle is stale. Wait-free.
    pub(crate) fn with<T>(&self, id: PrincipalId, read: impl FnOnce(&Principal) -> T) -> Option<T> {
        self.slot(id)?.with(id, read)
    }

    /// Visits all principals, the overflow gate last.
    pub(crate) fn for_each(&self, mut visit: impl FnMut(&Principal)) {
        self.slots.iter().for_each(|slot| _ = slot.load().as_deref().map(&mut visit));
    }

    #[inline]
    pub(crate) fn count_known(&self, id: PrincipalId) {
        self.known.add(self.slot_of(id));
    }

    pub(crate) fn known_of(&self, id: PrincipalId) -> u64 {
        self.known.of(self.slot_of(id))
    }

    pub(crate) fn known_total(&self) -> u64 {
        self.known.total()
    }

    pub(crate) fn find(&self, name: &str) -> Option<PrincipalId> {
        self.names.get(name, |&raw| PrincipalId(raw))
    }

    /// Reserves `bytes` of the part that names and principals may take.
    pub(crate) fn reserve(&self, bytes: u64, room: &impl Room) -> Option<Held> {
        Some(Held::within(Budget::reserve(&self.share, bytes)?, room.reserve(bytes, true)?))
    }

    /// Adds a name and its principal. `None` if there is no slot or no memory.
    pub(crate) fn add(&self, name: &str, last_call_ms: u64, room: &impl Room) -> Option<PrincipalId> {
        // The slot comes first. Without one, the reservation might evict layers for nothing.
        let number = self.free.pop()?;
        let Some(held) = self.reserve(Principal::bytes_for(name, self.limiter), room) else {
            self.free.push(number);
            return None;
        };
        let slot = &self.slots[number as usize];
        // A slot number never has all its bits set, so no handle equals the overflow gate's.
        let id = PrincipalId(slot.next_generation() << self.slot_bits | number);
        let name: Arc<str> = Arc::from(name);
        let known_before = self.known.of(number as usize);
        slot.move_in(Principal::new(id, Arc::clone(&name), held, known_before), last_call_ms);
        let winner = self.names.update(&name, |held| Some(*held.unwrap_or(&id.0)))?;
        if winner != id.0 {
            // No sweep has touched it, because it is new, and no other thread knows the slot.
            slot.move_out();
            self.free.push(number);
        }
        Some(PrincipalId(winner))
    }

    /// Removes the name of a principal that is gone. If the name has another handle by now, it
    /// stays.
    pub(crate) fn forget(&self, name: &Arc<str>, id: PrincipalId) {
        self.names.update(name, |held| held.copied().filter(|&held| held != id.0));
    }

    /// Frees the slot of a principal that a sweep has taken out.
    pub(crate) fn free(&self, principal: &Principal) {
        self.forget(&principal.life.name, principal.id);
        self.free.push(self.slot_of(principal.id) as u32);
    }

    /// Drops the oldest layers of the largest principals until `bytes` and a little more fit into
    /// the budget. Returns the number of layers dropped.
    #[cold]
    pub(crate) fn evict(&self, bytes: u64, budget: &Budget) -> u64 {
        let wanted = bytes.saturating_add(budget.limit() / FREE_AFTER_EVICTION);
        if budget.missing(wanted) == 0 {
            return 0;
        }
        let size = |slot: &Slot| slot.load().as_deref().map_or(0, |principal| principal.ids.layer_bytes());
        let sizes = self.slots.iter().enumerate().map(|(number, slot)| (size(slot), number));
        let mut largest: BinaryHeap<_> = sizes.filter(|&(bytes, _)| bytes > 0).collect();
        let mut evicted = 0;
        // Other threads may evict, too.
        while budget.missing(wanted) > 0 {
            let Some((_, number)) = largest.pop() else { break };
            let slot = &self.slots[number];
            let before = slot.change(Principal::without_oldest_layer);
            let evicts = before.as_ref().and_then(|before| before.as_deref()?.ids.oldest());
            // Its bytes come free when its last reader is done.
            evicted += evicts.inspect(|oldest| oldest.leave()).map_or(0, |_| 1);
            largest.extend(Some((size(slot), number)).filter(|&(bytes, _)| bytes > 0));
        }
        evicted
    }
}
