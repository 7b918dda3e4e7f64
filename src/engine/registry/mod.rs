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
//!
//! A name with a key limit of its own must not share the overflow gate, where that limit would not
//! hold. So if it finds the row full, a second row is made for such names.

mod free;
mod hints;
mod known;
mod names;
mod slot;

pub(crate) use names::Names;
pub(crate) use slot::{Loaded, Slot};

use super::principal::{Principal, PrincipalId};
use crate::config::{Config, BYTES_PER_PRINCIPAL_SLOT};
use crate::memory::NameMemory;
use crate::sync::{Arc, AtomicU32, OnceLock, Ordering::Relaxed};
use crossbeam_utils::CachePadded;
use free::FreeSlots;
use hints::Hints;
use known::KnownCounts;

pub(crate) struct Registry {
    /// A slot for each principal, and the last for the overflow gate.
    main: Row,
    /// Its slots have the numbers after those of the main row.
    spare: OnceLock<Box<(Row, NameMemory)>>,
    slot_bits: u32,
    names: Names<PrincipalId>,
    hints: Hints,
    /// Relaxed, because it is only a count. Boxed and padded, because each call reads the other
    /// fields.
    taken_slots: Box<CachePadded<AtomicU32>>,
}

struct Row {
    slots: Box<[Slot]>,
    free: FreeSlots,
    known: KnownCounts,
}

impl Row {
    /// The first `free` slots can be given to names.
    fn new(slots: u32, free: u32) -> Self {
        Self {
            slots: (0..slots).map(|_| Slot::vacant()).collect(),
            free: FreeSlots::new(free),
            known: KnownCounts::new(slots as usize),
        }
    }

    #[inline(always)]
    fn seat(&self, index: usize) -> Option<Seat<'_>> {
        Some(Seat { slot: self.slots.get(index)?, row: self, index })
    }
}

/// A slot, and what stands beside it in its row.
#[derive(Clone, Copy)]
pub(crate) struct Seat<'a> {
    pub(crate) slot: &'a Slot,
    row: &'a Row,
    index: usize,
}

impl Seat<'_> {
    /// The Known count of all principals that have had this slot.
    pub(crate) fn known(self) -> u64 {
        self.row.known.of(self.index)
    }

    #[inline(always)]
    pub(crate) fn add_known(self, known: u64) {
        self.row.known.add(self.index, known);
    }

    pub(crate) fn restore_known(self, known: u64) {
        self.row.known.restore(self.index, known);
    }

    fn free(self) {
        self.row.free.push(self.index as u32);
    }
}

/// Which rows a name may use.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Rows {
    Main,
    MainOrSpare,
}

impl Registry {
    pub(crate) fn new(config: &Config, overflow: Principal) -> Self {
        let count = config.max_principals();
        let main = Row::new(count + 1, count);
        main.slots[count as usize].store(Some(overflow), 0);
        let slot_bits = count.ilog2() + 2;
        Self {
            main,
            spare: OnceLock::new(),
            slot_bits,
            names: Names::new(count, config.seed()),
            hints: Hints::new(count, slot_bits),
            taken_slots: Box::default(),
        }
    }

    fn rows(&self) -> impl Iterator<Item = &Row> {
        [&self.main].into_iter().chain(self.spare.get().map(|spare| &spare.0))
    }

    /// All slots, in the order of their numbers.
    pub(crate) fn slots(&self) -> impl Iterator<Item = &Slot> {
        self.rows().flat_map(|row| &row.slots)
    }

    pub(crate) fn slot_count(&self) -> usize {
        self.rows().map(|row| row.slots.len()).sum()
    }

    /// Without the overflow gate. A name that threads are adding at this moment counts for each.
    pub(crate) fn principal_count(&self) -> u32 {
        self.taken_slots.load(Relaxed)
    }

    pub(crate) fn known_total(&self) -> u64 {
        self.rows().map(|row| row.known.total()).fold(0, u64::saturating_add)
    }

    /// Which rows a restore may use for a principal that has this handle now.
    pub(crate) fn rows_of(&self, id: PrincipalId) -> Rows {
        if self.slot_of(id) < self.main.slots.len() {
            return Rows::Main;
        }
        Rows::MainOrSpare
    }

    /// The slot may hold another principal by now. `None` if the number is no handle.
    #[inline(always)]
    pub(crate) fn seat(&self, id: PrincipalId) -> Option<Seat<'_>> {
        self.seat_at(self.slot_of(id))
    }

    #[inline(always)]
    pub(crate) fn seat_at(&self, number: usize) -> Option<Seat<'_>> {
        self.main.seat(number).or_else(|| self.spare_seat(number))
    }

    #[cold]
    fn spare_seat(&self, number: usize) -> Option<Seat<'_>> {
        self.spare.get()?.0.seat(number - self.main.slots.len())
    }

    #[inline]
    fn slot_of(&self, id: PrincipalId) -> usize {
        match id {
            PrincipalId::OVERFLOW => self.main.slots.len() - 1,
            PrincipalId(raw) => (raw & ((1 << self.slot_bits) - 1)) as usize,
        }
    }

    /// Runs `read` on the handle's principal. `None` if the handle is stale. Wait-free.
    pub(crate) fn with<T>(&self, id: PrincipalId, read: impl FnOnce(&Principal) -> T) -> Option<T> {
        self.peek(id, |principal| read(principal.with_tally().as_ref().unwrap_or(principal)))
    }

    /// Like [`with`](Self::with), but counts and tokens lack the keys of the tally.
    pub(crate) fn peek<T>(&self, id: PrincipalId, read: impl FnOnce(&Principal) -> T) -> Option<T> {
        let loaded = self.seat(id)?.slot.load();
        let principal = loaded.as_deref().filter(|principal| principal.id == id)?;
        principal.catch_up(principal.tallied());
        Some(read(principal))
    }

    /// [`Slot::change`], for a handle that was given out. `false` if nothing has changed.
    pub(crate) fn change(&self, id: PrincipalId, next: impl Fn(&Principal) -> Option<Principal>) -> bool {
        let Some(Seat { slot, .. }) = self.seat(id) else { return false };
        let before = slot.change(|old| if old.id == id { next(old) } else { None });
        before.is_some()
    }

    /// All principals, and the overflow gate.
    pub(crate) fn principals(&self) -> impl Iterator<Item = Arc<Principal>> + '_ {
        let loaded = self.slots().filter_map(|slot| slot.load().clone());
        loaded.map(|principal| principal.with_tally().map_or(principal, Arc::new))
    }

    pub(crate) fn find(&self, name: &str) -> Option<PrincipalId> {
        self.names.get(name, |&id| id)
    }

    /// The quick way to nearly all principals that are no longer new. Wait-free.
    #[inline(always)]
    pub(crate) fn load_by_hint(&self, name: &str) -> Option<(PrincipalId, Seat<'_>, Loaded)> {
        let seat = self.seat_at(self.hints.slot_of(self.names.hash_of(name))?)?;
        let loaded = seat.slot.load();
        let principal = loaded.as_deref()?;
        // Of two principals with one name, the loser of the race stays new.
        let id = (!principal.is_new && *principal.name == *name).then_some(principal.id)?;
        Some((id, seat, loaded))
    }

    /// The number of a free slot, which no other thread gets.
    fn take_slot(&self, rows: Rows, reserve: impl Fn(u64) -> Option<NameMemory>) -> Option<u32> {
        let in_main = self.main.free.pop();
        if in_main.is_some() || rows == Rows::Main {
            return in_main;
        }
        // At most as many names have limits of their own as there may be principals.
        let count = self.main.slots.len() as u32 - 1;
        if self.spare.get().is_none() {
            let memory = reserve(u64::from(count) * BYTES_PER_PRINCIPAL_SLOT)?;
            // Another thread may have been faster. Then its row serves.
            let _ = self.spare.set(Box::new((Row::new(count, count), memory)));
        }
        Some(count + 1 + self.spare.get()?.0.free.pop()?)
    }

    /// Adds a name and its principal of `bytes`. `None` if there is no slot, or no memory.
    pub(crate) fn add(
        &self,
        name: &str,
        at_ms: u64,
        rows: Rows,
        bytes: u64,
        reserve: impl Fn(u64) -> Option<NameMemory>,
    ) -> Option<PrincipalId> {
        // The slot comes first. Without one, the reservation might evict layers for nothing.
        let number = self.take_slot(rows, &reserve)?;
        let seat = self.seat_at(number as usize)?;
        let Some(memory) = reserve(bytes) else {
            seat.free();
            return None;
        };
        self.taken_slots.fetch_add(1, Relaxed);
        let slot = seat.slot;
        let name = Arc::from(name);
        let generation = slot.generation.fetch_add(1, Relaxed).wrapping_add(1);
        let id = PrincipalId(generation << self.slot_bits | number);
        debug_assert_ne!(id, PrincipalId::OVERFLOW, "no slot number has all its bits set");
        let principal = Principal::new(id, Arc::clone(&name), memory, seat.known());
        // Stored before the map publishes its handle, so whoever finds the handle finds it.
        slot.store(Some(principal), at_ms);
        let hash = self.names.hash_of(&name);
        self.hints.add(hash, number);
        let winner = self.names.update(&name, |entry| Some(*entry.unwrap_or(&id)));
        if winner != Some(id) {
            self.hints.remove(hash, number);
            self.taken_slots.fetch_sub(1, Relaxed);
            // No sweep has taken it, because it is new, and no caller has its handle.
            slot.store(None, 0);
            seat.free();
        }
        winner
    }

    /// Removes the name of a principal that is gone, unless it has another handle by now.
    pub(crate) fn forget(&self, name: &Arc<str>, id: PrincipalId) {
        self.names.update(name, |entry| entry.copied().filter(|&entry| entry != id));
    }

    /// Frees the slot of a principal that a sweep has taken out.
    pub(crate) fn free(&self, principal: &Principal) {
        self.forget(&principal.name, principal.id);
        self.hints.remove(self.names.hash_of(&principal.name), self.slot_of(principal.id) as u32);
        self.taken_slots.fetch_sub(1, Relaxed);
        if let Some(seat) = self.seat(principal.id) {
            seat.free();
        }
    }
}
