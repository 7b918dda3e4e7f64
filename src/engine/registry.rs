//! Finds principals by name and by handle.
//!
//! There is a fixed row of slots, a map from names to handles, and a stack of free slots. A handle
//! is `generation << slot_bits | slot`. The principal in a slot knows its handle, so one comparison
//! tells a stale one.
//!
//! Whoever puts a name into the map first has interned it; the loser of a race gives its slot back.
//! A principal is new, and safe from sweeps, until its name is in the map and its quota applied. To
//! drop a principal, a sweep empties the slot, takes the name out of the map and frees the slot.
//! The slot's next principal gets the next generation.

use super::{free::FreeSlots, known::KnownCounts, names::Names, slot::Slot, Principal, PrincipalId};
use crate::sync::{Arc, Ordering::Relaxed};
use crate::{config::Config, memory::NameMemory};

pub(super) struct Registry {
    /// One for each principal, and the last for the overflow gate.
    pub(super) slots: Box<[Slot]>,
    slot_bits: u32,
    names: Names<PrincipalId>,
    free: FreeSlots,
    pub(super) known: KnownCounts,
}

impl Registry {
    pub(super) fn new(config: &Config, overflow: Principal) -> Self {
        let count = config.max_principals();
        let slots: Box<[_]> = (0..=count).map(|_| Slot::vacant()).collect();
        slots[count as usize].store(Some(overflow), 0);
        Self {
            known: KnownCounts::new(slots.len()),
            slots,
            slot_bits: count.ilog2() + 1,
            names: Names::new(count, config.seed()),
            free: FreeSlots::new(count),
        }
    }

    /// The slot may hold another principal by now. If the number is no handle, it may not exist.
    #[inline]
    pub(super) fn slot_of(&self, id: PrincipalId) -> usize {
        match id {
            PrincipalId::OVERFLOW => self.slots.len() - 1,
            PrincipalId(raw) => (raw & ((1 << self.slot_bits) - 1)) as usize,
        }
    }

    /// Runs `read` on the handle's principal. `None` if the handle is stale. Wait-free.
    pub(super) fn with<T>(&self, id: PrincipalId, read: impl FnOnce(&Principal) -> T) -> Option<T> {
        let loaded = self.slots.get(self.slot_of(id))?.load();
        let principal = loaded.as_deref().filter(|principal| principal.id == id)?;
        Some(read(principal))
    }

    /// [`Slot::change`], for a handle that was given out. `false` if nothing has changed.
    pub(super) fn change(&self, id: PrincipalId, next: impl Fn(&Principal) -> Option<Principal>) -> bool {
        let slot = &self.slots[self.slot_of(id)];
        let before = slot.change(|old| if old.id == id { next(old) } else { None });
        before.is_some()
    }

    /// All principals, the overflow gate last.
    pub(super) fn principals(&self) -> impl Iterator<Item = Arc<Principal>> + '_ {
        self.slots.iter().filter_map(|slot| slot.load().clone())
    }

    pub(super) fn find(&self, name: &str) -> Option<PrincipalId> {
        self.names.get(name, |&id| id)
    }

    /// Adds a name and its principal. `None` if there is no slot, or `reserve` finds no memory.
    pub(super) fn add(
        &self,
        name: &str,
        at_ms: u64,
        reserve: impl Fn() -> Option<NameMemory>,
    ) -> Option<PrincipalId> {
        // The slot comes first. Without one, the reservation might evict layers for nothing.
        let number = self.free.pop()?;
        let Some(memory) = reserve() else {
            self.free.push(number);
            return None;
        };
        let slot = &self.slots[number as usize];
        let name = Arc::from(name);
        let generation = slot.generation.fetch_add(1, Relaxed).wrapping_add(1);
        let id = PrincipalId(generation << self.slot_bits | number);
        debug_assert_ne!(id, PrincipalId::OVERFLOW, "no slot number has all its bits set");
        let principal = Principal::new(id, Arc::clone(&name), memory, self.known.of(number as usize));
        // Stored before the map publishes its handle, so whoever finds the handle finds it.
        slot.store(Some(principal), at_ms);
        let winner = self.names.update(&name, |entry| Some(*entry.unwrap_or(&id)));
        if winner != Some(id) {
            // No sweep has taken it, because it is new, and no caller has its handle.
            slot.store(None, 0);
            self.free.push(number);
        }
        winner
    }

    /// Removes the name of a principal that is gone, unless it has another handle by now.
    pub(super) fn forget(&self, name: &Arc<str>, id: PrincipalId) {
        self.names.update(name, |entry| entry.copied().filter(|&entry| entry != id));
    }

    /// Frees the slot of a principal that a sweep has taken out.
    pub(super) fn free(&self, principal: &Principal) {
        self.forget(&principal.shared.name, principal.id);
        self.free.push(self.slot_of(principal.id) as u32);
    }
}
